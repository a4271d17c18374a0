/** The mirror process. It serves all mirrored volumes of a node, and outlives the agent. */
import { writeFileSync } from 'node:fs'
import { tryLockDirectory } from '../../concurrency/directory-lock.ts'
import { MirrorError } from '../error.ts'
import { type Command, decodeControl, encodeControl, type Notice, type Request } from './control-protocol.ts'
import { startEventLoop } from './event-loop.ts'
import { exec, type Program, takeState } from './exec.ts'
import { prepareRestart, protectFromPressure } from './protection.ts'
import { acceptConnections, listenUnix } from './socket.ts'
import { Stream } from './stream.ts'
import { asMirrorError, problemOf } from './volume.ts'
import { type SavedVolumes, Volumes } from './volumes.ts'

/** What an upgrade passes on. */
interface SavedProcess extends SavedVolumes {
  controlListener: number
}

const maxRequestBytes = 4 << 20
/** An agent that does not read its socket is dropped. It gets the whole status when it connects again. */
const maxUnsentNotices = 1000

/** `argv` is the control socket's path and the build. Returns at once if another process has the socket. */
export async function runMirror([socketPath, build = '']: string[]): Promise<void> {
  if (!socketPath) throw new Error('the mirror process needs the path of its socket')
  const saved = takeState() as SavedProcess | undefined
  const restart = prepareRestart()
  if (restart) exec(restart, saved, saved ? descriptorsOf(saved) : [])
  const listener = saved?.controlListener ?? claimSocket(socketPath)
  if (listener === undefined) return
  protectFromPressure()
  // A working directory would keep its file system in use.
  process.chdir('/')
  startEventLoop()
  const volumes = new Volumes(saved?.listeners)
  if (saved) await volumes.resume(saved.volumes)
  await new ControlServer(listener, volumes, build).ended
}

const descriptorsOf = ({ controlListener, listeners, volumes }: SavedProcess): number[] => [
  controlListener,
  ...Object.values(listeners),
  ...Object.values(volumes).flatMap(({ fuse }) => fuse?.fd ?? []),
]

function claimSocket(path: string): number | undefined {
  writeFileSync(`${path}.lock`, '', { mode: 0o600 })
  using lock = tryLockDirectory(`${path}.lock`)
  return lock && listenUnix(path)
}

class ControlServer {
  readonly #listener: number
  readonly #volumes: Volumes
  /** With the number of notices since its socket last had room. */
  readonly #agents = new Map<Stream, number>()
  readonly #end = Promise.withResolvers<void>()
  readonly ended: Promise<void> = this.#end.promise

  constructor(listener: number, volumes: Volumes, build: string) {
    this.#listener = listener
    this.#volumes = volumes
    volumes.onStatus = (volume, status) => {
      for (const agent of this.#agents.keys()) this.#send(agent, { change: { volume, status } })
    }
    acceptConnections(
      listener,
      () => true,
      (fd) => {
        const agent = new Stream(fd)
        this.#agents.set(agent, 0)
        agent.onEnd = () => this.#agents.delete(agent)
        const status = { build, pid: process.pid, volumes: Object.fromEntries(volumes.statuses) }
        this.#send(agent, { process: status, response: { id: 0 } })
        this.#receive(agent)
      },
    )
  }

  #receive(agent: Stream): void {
    agent.expect(4, (prefix) => {
      const length = prefix.readUInt32LE()
      if (length === 0 || length > maxRequestBytes) throw new Error('not a request')
      agent.expect(length, (bytes) => {
        const { id, ...command } = decodeControl<Request>(bytes)
        this.#receive(agent)
        void this.#respond(agent, id, command as Command)
      })
    })
  }

  async #respond(agent: Stream, id: number, command: Command): Promise<void> {
    try {
      if (command.name === 'exitIfIdle') return this.#exitIfIdle(agent, id)
      const running = command.name === 'upgrade' ? this.#upgrade(command.parameters) : this.#volumes.request(command)
      this.#send(agent, { response: { id, result: await running } })
    } catch (error) {
      this.#send(agent, { response: { id, problem: problemOf(asMirrorError(error))! } })
    }
  }

  #exitIfIdle(agent: Stream, id: number): void {
    const { isIdle } = this.#volumes
    this.#send(agent, { response: { id, result: isIdle } })
    agent.flush()
    if (isIdle) this.#end.resolve()
  }

  #upgrade(program: Program): Promise<never> {
    return this.#volumes.upgrade((volumes) => {
      const saved: SavedProcess = { ...volumes, controlListener: this.#listener }
      try {
        return exec(program, saved, descriptorsOf(saved))
      } catch (error) {
        throw new MirrorError('invalid-request', `the mirror process was not upgraded: ${(error as Error).message}`)
      }
    })
  }

  #send(agent: Stream, notice: Notice): void {
    const unsent = this.#agents.get(agent)
    if (unsent === undefined) return
    this.#agents.set(agent, agent.isBlocked ? unsent + 1 : 0)
    if (unsent < maxUnsentNotices) agent.write(encodeControl(notice))
    else if (this.#agents.delete(agent)) agent.close()
  }
}
