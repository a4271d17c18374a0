/** The agent's end of the control socket. */
import { closeSync, openSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { basename, dirname } from 'node:path'
import { MirrorError } from '../error.ts'
import type { MirrorControl, ProcessStatus, ResultOf, VolumeRequests } from './control.ts'
import { type Command, decodeControl, encodeControl, type Notice } from './control-protocol.ts'

/** A process that is being upgraded responds late, and a stopped one never. */
const greetWithinMs = 20_000

/** Rejects if no process listens on the socket, or if it does not respond. */
export async function connectMirror(socketPath: string): Promise<MirrorControl> {
  // An address has room for only 107 bytes.
  const directory = openSync(dirname(socketPath), 'r')
  const client = new Client(connect(`/proc/self/fd/${directory}/${basename(socketPath)}`), socketPath)
  await client.greeted.finally(() => closeSync(directory))
  return client
}

class Client implements MirrorControl {
  status: ProcessStatus = { build: '', pid: 0, volumes: {} }
  onChange: ((volume: string) => void) | undefined
  readonly greeted: Promise<unknown>
  readonly ended: Promise<void>
  readonly #socket: Socket
  /** By request ID. The process greets as if it responded to request 0. */
  readonly #awaited = new Map<number, PromiseWithResolvers<unknown>>()
  #nextId = 0
  #input: Buffer[] = []
  /** How much more input the next notice needs at least. */
  #missingBytes = 0
  #endReason: MirrorError | undefined

  constructor(socket: Socket, path: string) {
    this.#socket = socket
    let cause = 'it has ended or was upgraded'
    const deadline = setTimeout(() => {
      cause = 'it does not respond'
      socket.destroy()
    }, greetWithinMs)
    this.greeted = this.#await(this.#nextId++).finally(() => clearTimeout(deadline))
    socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    socket.on('error', (error: NodeJS.ErrnoException) => (cause = error.code ?? error.message))
    this.ended = new Promise((resolve) =>
      socket.once('close', () => {
        this.#endReason = new MirrorError('disconnected', `no connection to the mirror process at ${path}: ${cause}`)
        for (const { reject } of this.#awaited.values()) reject(this.#endReason)
        resolve()
      }),
    )
  }

  async request<Name extends keyof VolumeRequests>(
    name: Name,
    volume: string,
    parameters: VolumeRequests[Name],
  ): Promise<ResultOf<Name>> {
    return (await this.#send({ name, volume, parameters } as Command)) as ResultOf<Name>
  }

  async upgrade(command: { executable: string; argv: string[] }): Promise<void> {
    if (this.#endReason) throw this.#endReason
    // A successful exec closes the connection without a response.
    await this.#send({ name: 'upgrade', parameters: command }).catch((error) => {
      if (error !== this.#endReason) throw error
    })
  }

  async exitIfIdle(): Promise<boolean> {
    if (!(await this.#send({ name: 'exitIfIdle' }))) return false
    await this.ended
    return true
  }

  close(): void {
    this.#socket.destroy()
  }

  async #send(command: Command): Promise<unknown> {
    if (this.#endReason) throw this.#endReason
    const id = this.#nextId++
    this.#socket.write(encodeControl({ id, ...command }))
    return this.#await(id)
  }

  #await(id: number): Promise<unknown> {
    const response = Promise.withResolvers<unknown>()
    this.#awaited.set(id, response)
    return response.promise
  }

  #receive(bytes: Buffer): void {
    this.#input.push(bytes)
    this.#missingBytes -= bytes.length
    while (this.#missingBytes <= 0) {
      const input = Buffer.concat(this.#input)
      const end = 4 + (input.length < 4 ? 0 : input.readUInt32LE())
      this.#missingBytes = end - input.length
      this.#input = [this.#missingBytes > 0 ? input : input.subarray(end)]
      if (this.#missingBytes <= 0) this.#apply(decodeControl<Notice>(input.subarray(4, end)))
    }
  }

  #apply({ process, change, response }: Notice): void {
    if (process) this.status = process
    if (change) {
      const { [change.volume]: _, ...volumes } = this.status.volumes
      if (change.status) volumes[change.volume] = change.status
      this.status = { ...this.status, volumes }
      this.onChange?.(change.volume)
    }
    if (!response) return
    const { id, problem, result } = response
    if (problem) this.#awaited.get(id)?.reject(new MirrorError(problem.code, problem.message))
    else this.#awaited.get(id)?.resolve(result)
    this.#awaited.delete(id)
  }
}
