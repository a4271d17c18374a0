import { existsSync } from 'node:fs'
import { chmod, mkdir, readlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startProgram, tryProgram } from '../../../../../mesh/program/program.ts'
import { unpackBird } from '../../../../payload/bird-program.ts'
import { processesOf } from '../../../../payload/processes.ts'
import { type BirdPaths, configurationName, endBird, killBird, socketName } from './bird-process.ts'
import { type ControlEvents, ControlSocket } from './control-socket.ts'

export interface BirdOptions extends ControlEvents {
  paths: BirdPaths
  payload?: { path(name: string): string }
}

/** BIRD keeps only its network capabilities. */
const nobody = '65534'
const startWithinMs = 30_000

/** This node's BIRD. It keeps running while the agent is down, and the next agent adopts it. Calls must not overlap. */
export class Bird {
  readonly #options: BirdOptions
  #control: ControlSocket | undefined
  /** A second connection, so that log lines never split a reply. */
  #log: ControlSocket | undefined
  #loaded: string | undefined

  constructor(options: BirdOptions) {
    this.#options = options
  }

  /** Starts or reconfigures BIRD. BIRD parses the whole text first, and keeps its former configuration if that fails. */
  async load(text: string): Promise<void> {
    const isAttached = this.#control?.isOpen && this.#log?.isOpen
    if (isAttached && text === this.#loaded) return
    const { run } = this.#options.paths
    // BIRD reads the file as nobody, relative to its working directory. Other users cannot enter the parent directory.
    await mkdir(run, { recursive: true, mode: 0o700 })
    await chmod(run, 0o711)
    await writeFile(join(run, configurationName), text)
    await chmod(join(run, configurationName), 0o644)
    if (!isAttached) await this.#attach()
    await this.request('configure')
    this.#loaded = text
  }

  request(command: string): Promise<string[]> {
    return this.#control?.request(command) ?? Promise.reject(new Error('BIRD is not running'))
  }

  /** BIRD keeps running. */
  detach(): void {
    const sockets = [this.#control, this.#log]
    this.#control = this.#log = this.#loaded = undefined
    for (const socket of sockets) socket?.close()
  }

  async end(): Promise<void> {
    this.detach()
    await endBird(this.#options.paths)
  }

  async #attach(): Promise<void> {
    const { paths, payload, logged, closed } = this.#options
    if (!payload) throw new Error('this build does not include BIRD (built with SKEIN_PAYLOAD=none)')
    this.detach()
    const command = await unpackBird(payload, paths.program)
    const [pid] = await processesOf(paths.program)
    // An upgrade that brings another BIRD has just replaced the files of the running one.
    const isCurrent = pid !== undefined && !(await readlink(`/proc/${pid}/exe`)).endsWith(' (deleted)')
    this.#control = (isCurrent ? await this.#connect() : undefined) ?? (await this.#start(command))
    this.#log = await ControlSocket.open(join(paths.run, socketName), { logged, closed: () => this.#log && closed?.() })
    await this.#log.request('echo all 65536')
  }

  /** Undefined if no BIRD responds. */
  #connect(): Promise<ControlSocket | undefined> {
    return ControlSocket.open(join(this.#options.paths.run, socketName)).catch(() => undefined)
  }

  async #start(command: string[]): Promise<ControlSocket> {
    const { paths } = this.#options
    const words = [...command, '-c', configurationName]
    const options = { cwd: paths.run, env: { OPENSSL_CONF: '/dev/null' } }
    const { exitCode, stderr } = await tryProgram([...words, '-p'], { ...options, timeoutMs: startWithinMs })
    if (exitCode !== 0) throw new Error(`BIRD refused: ${stderr.trim().slice(0, 300)}`)
    await killBird(paths, 'SIGKILL')
    if (existsSync(join(paths.run, socketName))) words.push('-R')
    // It inherits the agent's raised priority, so that busy pods do not delay BFD packets.
    const child = startProgram([...words, '-f', '-s', socketName, '-u', nobody, '-g', nobody], {
      ...options,
      stdio: ['ignore', 'ignore', 'ignore'],
      detached: true,
      isUrgent: true,
    })
    child.unref()
    for (
      const endMs = performance.now() + startWithinMs;
      child.exitCode === null && performance.now() < endMs;
      await Bun.sleep(20)
    ) {
      const control = await this.#connect()
      if (control) return control
    }
    throw new Error(`BIRD did not start (exit status ${child.exitCode ?? child.signalCode})`)
  }
}
