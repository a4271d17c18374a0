/** A server with a mirror process, whose power the test can cut. */
import { join } from 'node:path'
import type { ResultOf, VolumeFiles, VolumeRequests } from '../../../mesh/mirror/service/control.ts'
import { run } from '../../lab/command.ts'
import { LineProcess } from '../../lab/line-process.ts'
import type { Calls } from './driver.ts'

/** Only a hang takes this long, also on a busy machine. */
const patienceMs = 300_000

export async function withDeadline<T>(what: string, promise: Promise<T>): Promise<T> {
  const late = Promise.withResolvers<never>()
  const timer = setTimeout(() => late.reject(new Error(`${what} hangs`)), patienceMs)
  return Promise.race([promise, late.promise]).finally(() => clearTimeout(timer))
}

export interface Place {
  name: string
  address: string
  /** On the disk that loses its unflushed writes. */
  dataDirectory: string
  /** For the socket, the FUSE file and the mount point. */
  runDirectory: string
  /** The command line of driver.ts there. */
  driver: string
}

export abstract class Server {
  readonly name: string
  readonly address: string
  readonly files: VolumeFiles & { device: string }
  readonly mountPoint: string
  readonly #startDriver: string
  #driver: LineProcess | undefined

  constructor({ name, address, dataDirectory, runDirectory, driver }: Place) {
    this.name = name
    this.address = address
    const [image, metadata] = [join(dataDirectory, 'image'), join(dataDirectory, 'metadata')]
    this.files = { image, metadata, device: join(runDirectory, 'device') }
    this.mountPoint = join(runDirectory, 'volume')
    this.#startDriver = `mkdir -p ${dataDirectory} ${this.mountPoint} && exec ${driver} ${runDirectory}/mirror.sock`
  }

  /** A command for this machine that runs a bash script on the server. */
  abstract shell(script: string): string[]
  abstract remove(): Promise<void>
  protected abstract boot(): Promise<void>
  protected abstract loseUnflushedWrites(): Promise<void>

  get isOn(): boolean {
    return this.#driver !== undefined
  }

  async powerOn(): Promise<void> {
    await this.boot()
    await this.startMirror()
  }

  async powerOff(): Promise<void> {
    await this.loseUnflushedWrites()
    await this.stopDriver()
  }

  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    return (await withDeadline(`${this.name}: ${name} ${JSON.stringify(args)}`, this.#driver!.call(name, { args })))
      .value
  }

  request<Name extends keyof VolumeRequests>(name: Name, parameters: VolumeRequests[Name]): Promise<ResultOf<Name>> {
    return this.call('request', name, parameters) as Promise<ResultOf<Name>>
  }

  /** Throws with the script's output if any of its commands fails. */
  async output(script: string, stdin = ''): Promise<string> {
    const { exitCode, stdout } = await run(this.shell(`exec 2>&1; set -e\n${script}`), { stdin, timeoutMs: patienceMs })
    if (exitCode !== 0) throw new Error(`${this.name}: ${script}\nexit code ${exitCode}\n${stdout}`)
    return stdout.trim()
  }

  protected async startMirror(): Promise<void> {
    this.#driver = new LineProcess(this.shell(this.#startDriver))
    await this.call('pid')
  }

  protected async stopDriver(): Promise<void> {
    await this.#driver?.stop()
    this.#driver = undefined
  }
}
