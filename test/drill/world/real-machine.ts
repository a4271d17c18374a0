import type { NodeStatus } from '../../../agent/framework/status.ts'
import { type Finished, run } from '../../lab/command.ts'
import { quote } from '../../lab/machine/ssh.ts'
import { installedData, type RealServer } from '../../lab/real-server.ts'
import { until } from '../../lab/until.ts'
import type { Fault } from '../control/faults.ts'
import { Machine } from './machine.ts'

/** Several times the 90 s for which systemd waits for a unit. */
const shutdownMs = 300_000
/** Exit statuses of systemctl and ssh. */
const [noSuchUnit, connectionClosed] = [5, 255]

/** A server with its own kernel, whose agent runs under systemd. Its client runs outside, on the same cable. */
export class RealMachine extends Machine {
  declare readonly server: RealServer
  #plannedReboots = 0

  get unplannedReboots(): number {
    return this.server.reboots - this.#plannedReboots
  }

  override get dataDirectory(): string {
    return installedData
  }

  override shell(script: string): Promise<Finished> {
    return run(this.server.machine.shell(script))
  }

  /** Also finds out whether systemd has given up on the agent. */
  override async status(): Promise<NodeStatus | undefined> {
    const status = await super.status()
    if (status || !this.isOn) return status
    const { stdout } = await this.shell('systemctl show --value --property=ExecMainStatus skein')
    if (Number(stdout) > 0) this.noteExit(Number(stdout), await this.lastLogLine())
    return undefined
  }

  /** `skein install` runs only on a new disk or with a new token. Otherwise systemd alone must start the agent. */
  override async boot(): Promise<void> {
    this.log(`${this.name} boots`)
    this.refusal = undefined
    await this.setCable('up')
    await this.server.boot()
    if (this.needsInstall) {
      await this.server.machine.output(`skein install ${quote([...this.server.flags, ...this.flags])}`)
      this.needsInstall = false
    }
    this.startClient()
  }

  override async bootWithoutAgent(): Promise<void> {
    await this.server.boot()
    // A new disk has no unit yet.
    await this.systemctl('stop skein', ({ exitCode }) => exitCode === noSuchUnit)
  }

  override async restartAgent(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await (signal === 'SIGKILL' ? this.signalAgent('KILL') : this.systemctl('restart --no-block skein'))
  }

  /** Does nothing between two starts of the agent. */
  signalAgent(signal: 'KILL' | 'STOP' | 'CONT'): Promise<void> {
    return this.systemctl(`kill --kill-whom=main --signal=${signal} skein`, ({ stderr }) =>
      stderr.includes('No main process'),
    )
  }

  /** Throws if the command fails, unless the failure `isExpected`. */
  async systemctl(words: string, isExpected?: (result: Finished) => boolean): Promise<void> {
    this.log(`${this.name}$ systemctl ${words}`)
    const result = await this.shell(`systemctl ${words}`)
    const { exitCode, stderr } = result
    const hasGoneDown = exitCode === connectionClosed && (['reboot', 'poweroff'].includes(words) || !this.isOn)
    if (exitCode !== 0 && !hasGoneDown && !isExpected?.(result))
      throw new Error(`systemctl ${words} exited with ${exitCode} on ${this.name}: ${stderr}`)
    if (stderr) this.log(stderr)
  }

  /** Throws if the shutdown hangs. The client writes until the end. */
  async shutDown(): Promise<void> {
    this.endDowntime = this.faults.begin('shutdown')
    await this.systemctl('poweroff')
    await until(`${this.name} shuts down`, () => !this.server.isOn, shutdownMs)
    await this.powerOff()
  }

  /** Waits until the server has booted again. Throws if `cause` does not end its kernel. */
  async rebootBy(kind: Fault['kind'], cause: () => Promise<unknown>): Promise<void> {
    const { reboots } = this.server
    const endFault = this.faults.begin(kind)
    await cause()
    await until(`${this.name} reboots`, () => this.server.reboots > reboots, shutdownMs)
    this.#plannedReboots++
    this.log(`${this.name} boots`)
    await this.server.boot()
    endFault()
  }

  override replaceDisk(): Promise<void> {
    return this.server.replaceDisk()
  }

  /** The data directory is on the root file system, so the system has no room either. */
  override async withFullDisk(during: () => Promise<void>): Promise<void> {
    await this.shell('fallocate --length 1T /ballast; cat /dev/zero >/ballast-rest')
    await during()
    await this.server.machine.output('rm -f /ballast /ballast-rest')
  }

  /** Skein's and the runtime's processes. The IDs are those of the server's own kernel. */
  override async processes(): Promise<string[]> {
    return (await this.server.machine.output("pgrep '^(skein|containerd)'")).split('\n')
  }

  protected override cutPower(): Promise<void> {
    return this.server.powerOff()
  }
}
