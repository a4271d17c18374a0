import { join } from 'node:path'
import type { NodeStatus } from '../../../agent/framework/status.ts'
import { permanentFailure } from '../../../agent/host/systemd/unit.ts'
import { output, run } from '../../lab/command.ts'
import { mountEncryptable } from '../../lab/encrypted-disk.ts'
import { LineProcess } from '../../lab/line-process.ts'
import type { Server } from '../../lab/server.ts'
import type { SmallDisk } from '../../lab/small-disk.ts'
import type { Role } from '../plan.ts'
import type { Reply } from './relay.ts'
import type { Site } from './site.ts'

export const diskMb = 8000

/** A server with a power switch, a disk of its own, and a client beside it. Its agent is restarted as systemd would. */
export class Machine {
  /** It was destroyed, stolen or retired. */
  isGone = false
  isEncrypted = false
  usbStick: SmallDisk | undefined
  /** A step is using its power switch or its disk. */
  isBusy = false
  /** More flags of `skein start`. */
  flags: string[] = []
  /** The last log line of an agent that must not be restarted. */
  refusal: string | undefined
  #relay: LineProcess | undefined

  constructor(
    readonly server: Server,
    readonly site: Site,
    readonly role: Role,
    /** The last byte of its address. */
    public hostNumber: number,
    readonly log: (text: string) => void,
  ) {}

  get name(): string {
    return this.server.name
  }

  get address(): string {
    return `192.168.${this.site.number}.${this.hostNumber}`
  }

  get isOn(): boolean {
    return this.#relay !== undefined
  }

  get logFile(): string {
    return join(this.server.directory, 'agent.log')
  }

  status(): Promise<NodeStatus | undefined> {
    return this.server.status().catch(() => undefined)
  }

  async request(url: string, init: BunFetchRequestInit = {}): Promise<Reply> {
    return (await this.#relay?.call(url, init).catch(() => undefined)) ?? { status: 0, body: 'the server is off' }
  }

  async boot(): Promise<void> {
    this.log(`${this.name} boots`)
    await this.setCable('up')
    const program = ['env', '-i', process.execPath, '--smol', join(import.meta.dir, 'relay.ts')]
    this.#relay = new LineProcess(this.server.host.command(program))
    await this.#startAgent(this.#relay)
  }

  /** Unflushed data is lost. */
  async powerOff(): Promise<void> {
    if (!this.isOn) return
    this.#relay = undefined
    this.log(`${this.name} loses power`)
    await this.setCable('down')
    await this.#killProcesses()
    await this.server.powerOff()
  }

  async replaceDisk(): Promise<void> {
    await this.server.disk!.detach()
    this.server.disk = await mountEncryptable(this.server.dataDirectory, diskMb)
    this.isEncrypted = false
  }

  async setCable(state: 'up' | 'down'): Promise<void> {
    await this.site.router.output(['ip', 'link', 'set', this.site.ports.get(this.name)!, state])
  }

  async unplugged(during: () => Promise<void>): Promise<void> {
    this.log(`${this.name} is unplugged`)
    await this.setCable('down')
    await during()
    await this.setCable('up')
    this.log(`${this.name} is plugged in`)
  }

  /** The agent, the runtime, the ingress proxy, commands, and the client. */
  async processes(): Promise<string[]> {
    return (await output(['ip', 'netns', 'pids', this.server.host.name])).split('\n').filter(Boolean)
  }

  async #killProcesses(): Promise<void> {
    // A process may start another before the signal arrives.
    for (let pass = 0; pass < 2; pass++) await run(['kill', '-KILL', ...(await this.processes())])
  }

  async #startAgent(boot: LineProcess): Promise<void> {
    this.refusal = undefined
    await this.server.start(this.flags)
    void this.server.exited?.then(async (code) => {
      const last = (await this.server.logTail()).trim().split('\n').at(-1)
      await Bun.sleep(1000)
      if (this.#relay !== boot) return
      this.log(`the agent of ${this.name} exited with ${code}${code === 0 || code > 128 ? '' : `: ${last}`}`)
      if (code === permanentFailure) this.refusal = last
      else await this.#startAgent(boot)
    })
  }
}
