/**
 * A whole Debian machine with its own kernel, systemd, cgroup v2, DRBD, btrfs and softdog. It runs in KVM where that
 * exists, and otherwise in User-Mode Linux.
 */

import { closeSync, cpSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { Subprocess } from 'bun'
import { type Finished, output, run } from './command.ts'
import { Host } from './host.ts'
import { equip, readyText, sshKey } from './machine/equip.ts'
import type { Engine, MachineOptions } from './machine/options.ts'
import { hasKvm, qemu } from './machine/qemu.ts'
import { rootArchive } from './machine/root-archive.ts'
import { connectionCommand, controlLink, sessionCommand } from './machine/ssh.ts'
import { userModeLinux } from './machine/user-mode-linux.ts'
import { SmallDisk } from './small-disk.ts'
import { until } from './until.ts'

export type { MachineOptions }

const hasEnded = (child: Subprocess): boolean => (child.exitCode ?? child.signalCode) !== null

export class Machine {
  readonly directory: string
  readonly #options: MachineOptions
  readonly #engine: Engine
  /** Has the disk's file. Its page cache is the disk's write cache, which a power cut discards. */
  #storage: SmallDisk | undefined
  /** The kernel, and then ssh. Each leads a process group. */
  readonly #processes: Subprocess[] = []
  /** For a machine without a network. */
  #ownHost: Host | undefined
  #poweringOff: Promise<void> | undefined

  private constructor(options: MachineOptions) {
    this.#options = { memoryMb: 2048, ...options }
    this.#engine = options.qemu || hasKvm() ? qemu : userModeLinux
    this.directory = mkdtempSync(join(tmpdir(), `skein-machine-${process.pid}-${options.name}-`))
  }

  /** Makes its disk; start it by `boot`. Needs root, and the packages that scripts/test installs. */
  static async create(options: MachineOptions): Promise<Machine> {
    const machine = new Machine(options)
    try {
      await machine.#build()
      return machine
    } catch (error) {
      await machine.remove()
      throw error
    }
  }

  async #build(): Promise<void> {
    const { system = 'bookworm', services = [], files, diskGigabytes = 4, lan } = this.#options
    const root = this.#path('memory/root')
    // The /dev/shm of a container is too small for a machine's memory.
    await output(['mount', '--mkdir', '-t', 'tmpfs', 'memory', this.#path('memory')])
    mkdirSync(root)
    await output(['tar', '-xf', await rootArchive(system, [...this.#engine.packages, ...services]), '-C', root])
    await this.#engine.install(root, this.directory)
    equip(root, this.#engine, this.#options)
    cpSync(join(root, sshKey), this.#path('ssh.key'))
    for (const [path, file] of Object.entries(files)) {
      mkdirSync(join(root, path, '..'), { recursive: true })
      cpSync(file, join(root, path), { dereference: true, recursive: true })
    }
    const format = ['-E', 'lazy_journal_init=1']
    this.#storage = await SmallDisk.mount(this.#path('storage'), diskGigabytes * 1100 + 500, format)
    await output(['mkfs.ext4', '-q', ...format, '-d', root, this.#path('storage/disk'), `${diskGigabytes}G`])
    rmSync(root, { recursive: true })
    if (!this.#host) this.#ownHost = await Host.create(basename(this.directory))
    const { tap, ownAddress } = controlLink(this.#options)
    // User-Mode Linux drops packets that are larger than the MTU.
    const addTap = (name: string): string => `tuntap add ${name} mode tap\nlink set ${name} gso_max_segs 1 up`
    const links = [addTap(tap), `address add ${ownAddress}/30 dev ${tap}`]
    if (lan) links.push(addTap(`host${lan.last}`), `link set host${lan.last} master lan`)
    await this.#host!.output(['ip', '-batch', '-'], { stdin: links.join('\n') })
  }

  /** Resolves once it takes commands. `kernelParameters` are added to the kernel's command line for this boot. */
  async boot(timeoutMs = 900_000, kernelParameters = ''): Promise<void> {
    await this.#poweringOff
    this.#poweringOff = undefined
    rmSync(this.#path('ssh.sock'), { force: true })
    const init = this.#options.init === 'systemd' ? '' : 'init=/usr/local/sbin/bare-init'
    const parameters = `root=${this.#engine.rootDevice} rw panic=-1 net.ifnames=0 ${init} ${kernelParameters}`
    const earlier = this.#console.length
    const launch = async (command: string[], log: string, isReady: () => boolean): Promise<void> => {
      const child = this.#spawn(command, log)
      await until('the machine boots', () => hasEnded(child) || isReady(), timeoutMs).catch(() => undefined)
      if (hasEnded(child) || !isReady())
        throw new Error(`${this.#options.name} did not boot:\n${readFileSync(this.#path(log), 'utf8').slice(-4000)}`)
    }
    const kernel = this.#engine.command(this.#options, this.directory, parameters)
    await launch(kernel, 'console.log', () => this.#console.includes(readyText, earlier))
    // A whole machine needs more CPU time than the single programs with which it competes. Not every kernel has this file.
    await writeFile(`/proc/${this.#processes[0]!.pid}/autogroup`, '-5').catch(() => undefined)
    const ssh = connectionCommand(this.directory, this.#options)
    await launch(ssh, 'ssh.log', () => existsSync(this.#path('ssh.sock')))
  }

  #spawn(command: string[], logName: string): Subprocess {
    const log = openSync(this.#path(logName), 'a')
    // It must not outlive a test that is killed.
    const bound = ['setsid', 'setpriv', '--pdeathsig=KILL', ...command]
    this.#processes.push(Bun.spawn(this.#host!.command(bound), { stdio: ['ignore', log, log] }))
    closeSync(log)
    return this.#processes.at(-1)!
  }

  /** A command for this machine that runs a bash script on that one. Its exit code is 255 if the machine goes off. */
  shell(script: string): string[] {
    return sessionCommand(this.directory, script)
  }

  /** Runs a shell script on it; `stdout` holds all that it printed. */
  run(script: string, timeoutMs = 300_000): Promise<Finished> {
    return run(this.shell(`exec 2>&1\n${script}`), { timeoutMs })
  }

  /** What a script printed, without the last newline; throws when it fails. */
  async output(script: string, timeoutMs?: number): Promise<string> {
    const { exitCode, stdout } = await this.run(script, timeoutMs)
    if (exitCode !== 0) throw new Error(`${script}\nexit code ${exitCode}\n${stdout}`)
    return stdout.replace(/\n$/, '')
  }

  /** Runs a script again until it succeeds and prints what is wanted; gives that. Throws with the last answer. */
  async until(script: string, wanted: RegExp, timeoutMs = 900_000): Promise<string> {
    for (const endMs = performance.now() + timeoutMs; ;) {
      const startMs = performance.now()
      const { exitCode, stdout } = await this.run(script)
      if (exitCode === 0 && wanted.test(stdout)) return stdout.replace(/\n$/, '')
      if (performance.now() > endMs)
        throw new Error(`not ${wanted} in time: ${script}\nexit code ${exitCode}\n${stdout}`)
      // An emulated kubectl takes seconds. Without a pause, it would take the CPU from the work that the test waits for.
      await Bun.sleep(Math.min(10_000, 500 + performance.now() - startMs))
    }
  }

  /** A command of QEMU's monitor, such as `device_add`; resolves when it is done. */
  async command(line: string): Promise<void> {
    const socket = connect(join(this.directory, 'monitor.sock'))
    socket.write(`${line}\n`)
    let said = ''
    for await (const chunk of socket) {
      said += chunk
      if (said.split('(qemu)').length > 2) break
    }
    if (said.includes('Error')) throw new Error(`${line}: ${said.slice(said.indexOf('Error'))}`)
  }

  /** Orderly, as by its power button. Throws with the end of its console if the shutdown hangs. */
  async shutDown(): Promise<void> {
    const [kernel] = this.#processes
    const { stdout } = await this.run('systemctl poweroff')
    await until('it shuts down', () => !kernel || hasEnded(kernel), 600_000).catch(async () => {
      throw new Error(`${this.#options.name} did not shut down:\n${stdout}${await this.consoleTail()}`)
    })
    await this.untilStopped()
  }

  /** Waits until it shuts down or reboots, and returns the end of its console. After a reboot, call `boot`. */
  async untilStopped(): Promise<string> {
    await this.#processes[0]?.exited
    await this.powerOff()
    return this.consoleTail()
  }

  /** As when its plug is pulled: whatever it has not flushed to its disk may be lost. */
  powerOff(): Promise<void> {
    this.#poweringOff ??= this.#cutPower()
    return this.#poweringOff
  }

  async #cutPower(): Promise<void> {
    const processes = this.#processes.splice(0)
    if (processes.length === 0) return
    await run(['kill', '-KILL', '--', ...processes.map(({ pid }) => `-${pid}`)])
    await Promise.all(processes.map(({ exited }) => exited))
    this.#storage!.shutDown()
    await this.#storage!.remount()
  }

  async remove(): Promise<void> {
    await this.powerOff()
    const logs = process.env.SKEIN_TEST_LOGS
    if (logs) await Bun.write(join(logs, `${basename(this.directory)}.log`), this.#console)
    await this.#storage?.detach()
    this.#storage = undefined
    await run(['umount', '--lazy', this.#path('memory')])
    const { lan } = this.#options
    await lan?.router.run(['ip', 'link', 'delete', `host${lan.last}`])
    await this.#host?.run(['ip', 'link', 'delete', controlLink(this.#options).tap])
    await this.#ownHost?.remove()
    this.#ownHost = undefined
    rmSync(this.directory, { recursive: true, force: true })
  }

  async consoleTail(): Promise<string> {
    return this.#console.split('\n').slice(-40).join('\n')
  }

  get #host(): Host | undefined {
    return this.#options.lan?.router ?? this.#ownHost
  }

  get #console(): string {
    return existsSync(this.#path('console.log')) ? readFileSync(this.#path('console.log'), 'utf8') : ''
  }

  #path(name: string): string {
    return join(this.directory, name)
  }
}
