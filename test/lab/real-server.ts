import { closeSync, openSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type NodeStatus, readStatus } from '../../agent/framework/status.ts'
import { type Finished, type RunOptions, run } from './command.ts'
import { quote } from './machine/ssh.ts'
import { Machine, type MachineOptions } from './machine.ts'
import { Server } from './server.ts'

export type RealHost = Partial<Omit<MachineOptions, 'name' | 'init' | 'lan'>>

export const installedData = '/var/lib/skein'

/** A server whose kernel has crashed this often stays off. */
const maxCrashes = 3

/**
 * A server that is a `Machine`, on which Skein is installed as the manual says. It boots again after a reboot or a reset.
 * Its files and processes are in `machine`, and not in `dataDirectory` or `host`. That `host` is a laptop on the same
 * cable, with the server's address plus 100, whose port 6443 on loopback leads to the server's.
 */
export class RealServer extends Server {
  machine!: Machine
  /** Reboots, including those by the watchdog. */
  reboots = 0
  /** Undefined while it is off. */
  #booted: Promise<void> | undefined
  #crashes = 0
  #isInstalled = false
  #machineOptions!: MachineOptions

  get isOn(): boolean {
    return this.#booted !== undefined
  }

  /** Moves the address 192.168.NUMBER.LAST from `host` to a new machine, which has `executable` and `configDirectory`. */
  async build(number: number, last: number, options: RealHost): Promise<void> {
    await this.host.output(['ip', '-batch', '-'], {
      stdin: `address flush dev eth0
link add lan up type bridge mcast_snooping 0
link set eth0 master lan
address add 192.168.${number}.${last + 100}/24 dev lan
route add default via 192.168.${number}.1\n`,
    })
    await mkdir(this.configDirectory, { recursive: true })
    this.#machineOptions = {
      diskGigabytes: 16,
      ...options,
      name: this.name,
      hostname: options.hostname ?? this.name,
      init: 'systemd',
      lan: { router: this.host, number, last },
      files: { '/usr/local/bin/skein': this.executable, '/etc/skein': this.configDirectory, ...options.files },
      forwards: [
        '6443:127.0.0.1:6443',
        `${this.#statusSocket}:${installedData}/run/status.sock`,
        ...(options.forwards ?? []),
      ],
    }
    this.machine = await Machine.create(this.#machineOptions)
  }

  /** Leaves it off, with a new system on which Skein is not installed. */
  async replaceDisk(): Promise<void> {
    await this.remove()
    this.#isInstalled = false
    this.machine = await Machine.create(this.#machineOptions)
  }

  /** Switches it on unless it is on, and waits until it takes commands. */
  boot(kernelParameters = ''): Promise<void> {
    if (this.#booted) return this.#booted
    const booted: Promise<void> = this.machine.boot(undefined, kernelParameters).then(() => {
      this.#followJournal()
      // An unhandled rejection would end the drill before it removes its lab.
      this.#bootAfterReset(booted).catch(console.error)
    })
    this.#booted = booted
    return booted
  }

  async #bootAfterReset(booted: Promise<void>): Promise<void> {
    const lastLines = await this.machine.untilStopped()
    if (this.#booted !== booted) return
    this.#booted = undefined
    if (/reboot: (Power|System halted)/.test(lastLines)) return
    this.reboots++
    const hasCrashed = !/reboot: Restarting system|softdog: Initiating system reboot/.test(lastLines)
    if (hasCrashed && ++this.#crashes >= maxCrashes)
      throw new Error(`${this.name} stays off, because its kernel has crashed ${this.#crashes} times:\n${lastLines}`)
    await this.boot()
  }

  #followJournal(): void {
    const log = openSync(join(this.directory, 'agent.log'), 'a')
    const follow = this.machine.shell('exec journalctl --boot --follow --no-tail --output=cat --unit=skein')
    Bun.spawn(follow, { stdio: ['ignore', log, 'ignore'] }).unref()
    closeSync(log)
  }

  /** Installs Skein the first time, and whenever there are flags. After a boot, systemd alone has to start the agent. */
  override async start(flags: string[] = []): Promise<void> {
    const wasOn = this.isOn
    await this.boot()
    if (this.#isInstalled && flags.length === 0) {
      if (wasOn) await this.machine.output('systemctl start --no-block skein')
      return
    }
    const all = [...this.flags, ...flags]
    if (this.#machineOptions.hostname !== this.name) all.push('--name', this.name)
    if (!this.#isInstalled && !all.includes('--join')) all.unshift('--recovery-key-file', '/root/skein-recovery-key')
    await this.machine.output(`skein install --wait ${quote(all)}`, 900_000)
    this.#isInstalled = true
  }

  /** After SIGKILL, systemd restarts the agent. */
  override async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<number> {
    await this.machine.output(
      `systemctl ${signal === 'SIGKILL' ? 'kill --kill-whom=main --signal=KILL' : 'stop'} skein`,
    )
    return 0
  }

  /** Its `pid` is a process of the machine. */
  override status(): Promise<NodeStatus | undefined> {
    return readStatus(this.#statusSocket).catch((error: NodeJS.ErrnoException) => {
      // ssh accepts a connection even if no agent listens.
      if (error.code !== 'ECONNRESET') throw error
      return undefined
    })
  }

  override skein(args: string[], { env = {}, ...options }: RunOptions = {}): Promise<Finished> {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
    // The end of ssh would not end the command.
    const limit = ['timeout', '--signal=KILL', `${(options.timeoutMs ?? 180_000) / 1000}`]
    const words = args.map((word) => word.replace(this.dataDirectory, installedData))
    return run(this.machine.shell(quote(['env', ...variables, ...limit, 'skein', ...words])), options)
  }

  protected override inIdentityFolder(script: string): Promise<string> {
    return this.machine.output(`cd ${installedData}/identity && ${script}`)
  }

  override async writeKubeconfig(): Promise<void> {
    await writeFile(this.kubeconfig, await this.ask('kubeconfig'), { mode: 0o600 })
  }

  override async powerOff(): Promise<void> {
    await this.#booted?.catch(() => undefined)
    this.#booted = undefined
    await this.machine?.powerOff()
  }

  override async uninstall(...flags: string[]): Promise<string> {
    this.#isInstalled = false
    return this.ask('uninstall', ...flags)
  }

  override async remove(): Promise<void> {
    await this.powerOff()
    await this.machine?.remove()
  }

  /** Not where a `Server` looks for an agent whose process it may kill. */
  get #statusSocket(): string {
    return join(this.directory, 'forwarded-status.sock')
  }
}
