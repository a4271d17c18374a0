import { join } from 'node:path'
import type { NodeStatus } from '../../../agent/framework/status.ts'
import { permanentFailure } from '../../../agent/host/systemd/unit.ts'
import { type Finished, output, run } from '../../lab/command.ts'
import { mountEncryptable } from '../../lab/encrypted-disk.ts'
import type { SwitchPort } from '../../lab/faults/lan.ts'
import type { Host } from '../../lab/host.ts'
import { LineProcess } from '../../lab/line-process.ts'
import type { Server } from '../../lab/server.ts'
import type { SmallDisk } from '../../lab/small-disk.ts'
import { FaultLog } from '../control/faults.ts'
import type { Role } from '../plan.ts'
import type { Reply } from './relay.ts'
import type { Site } from './site.ts'

export const diskMb = 8000

export const startRelay = (host: Host): LineProcess =>
  new LineProcess(host.command(['env', '-i', process.execPath, '--smol', join(import.meta.dir, 'relay.ts')]))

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
  /** The next boot is the first with these `flags`, after a join token or a restore. */
  needsInstall = false
  /** The last log line of an agent that cannot start without the administrator. */
  refusal: string | undefined
  readonly faults = new FaultLog()
  /** Ends the entry in `faults` for the time in which it is off. */
  protected endDowntime: (() => void) | undefined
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

  get port(): SwitchPort {
    return { router: this.site.router, name: this.site.ports.get(this.name)! }
  }

  get isOn(): boolean {
    return this.#relay !== undefined
  }

  get logFile(): string {
    return join(this.server.directory, 'agent.log')
  }

  /** The path for `shell`. */
  get dataDirectory(): string {
    return this.server.dataDirectory
  }

  /** Runs a bash script where the server's files and process IDs are valid. */
  shell(script: string): Promise<Finished> {
    return run(['bash', '-c', script])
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
    await this.#startAgent(this.startClient())
  }

  /** Lets a machine that is off run commands. It still counts as off. A namespace needs nothing for that. */
  async bootWithoutAgent(): Promise<void> {}

  async restartAgent(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await this.server.end(signal)
  }

  /** Unflushed data is lost. */
  async powerOff({ keepsLink = false } = {}): Promise<void> {
    const relay = this.#relay
    if (!relay) return
    this.#relay = undefined
    this.log(`${this.name} loses power`)
    this.endDowntime ??= this.faults.begin('failure')
    if (!keepsLink) await this.setCable('down')
    await this.cutPower()
    await relay.stop()
  }

  async withFullDisk(during: () => Promise<void>): Promise<void> {
    await this.server.disk!.fill()
    await during()
    await this.server.disk!.free()
  }

  async replaceDisk(): Promise<void> {
    await this.server.disk!.detach()
    this.server.disk = await mountEncryptable(this.server.dataDirectory, diskMb)
    this.isEncrypted = false
  }

  async setCable(state: 'up' | 'down'): Promise<void> {
    await this.site.router.output(['ip', 'link', 'set', this.port.name, state])
  }

  async unplugged(during: () => Promise<void>, { isBrief = false } = {}): Promise<void> {
    this.log(`${this.name} is unplugged`)
    await this.setCable('down')
    await during().finally(this.faults.begin('failure', isBrief))
    await this.setCable('up')
    this.log(`${this.name} is plugged in`)
  }

  /** The agent, the runtime, the ingress proxy, commands, and the client. */
  async processes(): Promise<string[]> {
    return (await output(['ip', 'netns', 'pids', this.server.host.name])).split('\n').filter(Boolean)
  }

  /** From now on, the machine counts as on. */
  protected startClient(): LineProcess {
    this.endDowntime?.()
    this.endDowntime = undefined
    this.#relay = startRelay(this.server.host)
    return this.#relay
  }

  protected async lastLogLine(): Promise<string | undefined> {
    return (await this.server.logTail()).trim().split('\n').at(-1)
  }

  /** systemd would repeat a join with a refused token for ever. */
  protected noteExit(code: number, lastLine: string | undefined): void {
    if (code === permanentFailure || lastLine?.includes('create a new token')) this.refusal = lastLine
  }

  protected async cutPower(): Promise<void> {
    // A process may start another before the signal arrives.
    for (let pass = 0; pass < 2; pass++) await run(['kill', '-KILL', ...(await this.processes())])
    await this.server.powerOff()
  }

  async #startAgent(boot: LineProcess): Promise<void> {
    this.refusal = undefined
    await this.server.start(this.flags)
    void this.server.exited?.then(async (code) => {
      const last = await this.lastLogLine()
      await Bun.sleep(1000)
      if (this.#relay !== boot) return
      this.log(`the agent of ${this.name} exited with ${code}${code === 0 || code > 128 ? '' : `: ${last}`}`)
      this.noteExit(code, last)
      if (!this.refusal) await this.#startAgent(boot)
    })
  }
}
