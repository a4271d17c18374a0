/**
 * A whole machine with systemd and cgroup version 2, in QEMU without hardware virtualisation: what a host with another
 * cgroup hierarchy or init cannot give. Its disk is Debian with its standard kernel, which has USB and NFS.
 */

import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Socket, Subprocess } from 'bun'
import { type Finished, output } from './command.ts'
import type { Host } from './host.ts'
import { rootArchive, type System } from './machine-root.ts'

/** What serves the host's commands, one at a time: lines `NUMBER SCRIPT` in, `NUMBER EXITCODE OUTPUT` out, in base64. */
const servingScript = `#!/bin/bash
exec </dev/ttyS1 >/dev/ttyS1 2>/dev/null
stty raw -echo
echo ready
while read -r number script; do
  output=$(bash -c "$(base64 -d <<<"$script")" 2>&1 </dev/null | base64 -w0; exit \${PIPESTATUS[0]})
  echo "$number $? $output"
done
`

const servingUnit = `[Unit]
After=multi-user.target
[Service]
ExecStart=/usr/local/sbin/serve-commands
KillMode=process
[Install]
WantedBy=multi-user.target
`

/** For machines without systemd: the first process itself makes what systemd would. */
const bareInit = `#!/bin/bash
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev 2>/dev/null
mkdir -p /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /tmp
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -o remount,rw /
cat /etc/hostname > /proc/sys/kernel/hostname
ip link set lo up
while true; do setsid /usr/local/sbin/serve-commands; done
`

const networkScript = (address: string, gateway: string): string => `set -e
card=$(basename /sys/class/net/e*)
ip address add ${address}/24 dev $card; ip link set $card up; ip route add default via ${gateway}`

export interface MachineOptions {
  /** Names its directory. */
  name: string
  /** Copied onto its disk: path there -> file here. */
  files: Readonly<Record<string, string>>
  /** Without systemd, its first process is a shell script, and nobody but skein makes cgroups. */
  init: 'systemd' | 'none'
  /** Debian 12 by default. Debian 13 (`trixie`) comes with firewalld and fail2ban enabled. */
  system?: System
  /** Debian packages to install instead of the system's usual services. */
  services?: readonly string[]
  /** More arguments of QEMU, such as a USB controller or NUMA nodes. */
  hardware?: readonly string[]
  /** It reaches what this host reaches, and these ports of the host's loopback lead to it. Without, it has no network. */
  network?: { host: Host; ports: readonly number[] }
  /** Instead of `network`: it is 192.168.NUMBER.LAST on a router's local network, at the port `hostLAST` of its bridge. */
  lan?: { router: Host; number: number; last: number }
  /** The test configures the card on `lan` itself, for example with a network manager. */
  configuresNetwork?: boolean
  /** 2 by default. A single processor is emulated faster, because it needs no memory barriers. */
  processors?: number
  /** 4 by default. */
  diskGigabytes?: number
  /** Its filesystem has a journal, so that it boots after a power cut. */
  hasJournal?: boolean
}

export class Machine {
  readonly directory: string
  readonly #options: MachineOptions
  #qemu: Subprocess | undefined
  #line: { write(text: string): void; close(): void } | undefined
  readonly #waiting = new Map<number, (finished: Finished) => void>()
  #nextNumber = 1

  private constructor(options: MachineOptions) {
    this.#options = options
    this.directory = mkdtempSync(join(tmpdir(), `skein-machine-${process.pid}-${options.name}-`))
  }

  /** Makes its disk; start it by `boot`. Needs root, mmdebstrap, e2fsprogs and qemu-system-x86. */
  static async create(options: MachineOptions): Promise<Machine> {
    const machine = new Machine(options)
    const root = join(machine.directory, 'root')
    mkdirSync(root)
    const archive = await rootArchive(options.system ?? 'bookworm', options.services)
    await output(['tar', '-xf', archive, '-C', root], { timeoutMs: 300_000 })
    for (const [name, image] of [
      ['vmlinuz', /^vmlinuz-/],
      ['initrd', /^initrd\.img-/],
    ] as const) {
      const file = readdirSync(join(root, 'boot')).find((candidate) => image.test(candidate))!
      cpSync(join(root, 'boot', file), join(machine.directory, name))
    }
    for (const [path, file] of Object.entries(options.files)) {
      mkdirSync(join(root, path, '..'), { recursive: true })
      cpSync(file, join(root, path), { dereference: true, recursive: true })
    }
    equip(root)
    const disk = join(machine.directory, 'disk')
    const format = ['-t', 'ext4', '-O', options.hasJournal ? 'has_journal' : '^has_journal']
    await output(['mke2fs', '-q', ...format, '-d', root, disk, `${options.diskGigabytes ?? 4}G`], {
      timeoutMs: 300_000,
    })
    rmSync(root, { recursive: true })
    const port = `host${options.lan?.last}`
    await options.lan?.router.output(['ip', '-batch', '-'], {
      stdin: `tuntap add ${port} mode tap\nlink set ${port} master lan up\n`,
    })
    return machine
  }

  /** Resolves once it takes commands. `kernelParameters` are added to the kernel's command line for this boot. */
  async boot(timeoutMs = 900_000, kernelParameters = ''): Promise<void> {
    const { directory } = this
    const socket = join(directory, 'line.sock')
    const init = this.#options.init === 'systemd' ? '' : ' init=/usr/local/sbin/bare-init'
    // On a busy host its timer may tick too late for the kernel, which then panics ("IO-APIC + timer doesn't work").
    // It would also give up the processor's clock for an emulated device, which makes each look at the time dear.
    // And QEMU translates a program anew for each address at which it is loaded.
    const emulated = 'no_timer_check tsc=reliable mitigations=off init_on_alloc=0 norandmaps'
    const parameters = `root=/dev/vda rw console=ttyS0 panic=-1 ${emulated}${init} ${kernelParameters}`
    const kernel = ['-kernel', join(directory, 'vmlinuz'), '-initrd', join(directory, 'initrd')]
    const { network, lan, processors = 2 } = this.#options
    const size = ['-smp', `${processors}`, '-m', '2048']
    // With ERMS, memory is copied by an instruction that QEMU emulates byte by byte.
    const machine = ['-machine', 'pc,accel=tcg', '-cpu', 'max,la57=off,erms=off', ...size, '-display', 'none']
    const disk = `file=${join(directory, 'disk')},format=raw,if=virtio,cache=unsafe`
    this.#qemu = Bun.spawn(
      [
        ...((network?.host ?? lan?.router)?.command([]) ?? []),
        // In a session of its own, as a server of the lab is: the kernel shares the processors out by session.
        ...(lan ? ['setsid'] : []),
        // It must not outlive a test that is killed.
        'setpriv',
        '--pdeathsig=KILL',
        'qemu-system-x86_64',
        '-nodefaults',
        '-no-reboot',
        ...machine,
        ...kernel,
        '-monitor',
        `unix:${join(directory, 'monitor.sock')},server=on,wait=off`,
        ...(this.#options.hardware ?? []),
        '-append',
        parameters,
        '-drive',
        disk,
        '-nic',
        networkCard(this.#options),
        '-serial',
        `file:${join(directory, 'console.log')}`,
        '-serial',
        `unix:${socket},server=on,wait=on`,
      ],
      { stdin: 'ignore', stdout: 'inherit', stderr: 'inherit' },
    )
    await this.#connect(socket, timeoutMs)
    // These addresses are those of QEMU's own network, which ends in its process.
    if (network) await this.output(networkScript('10.0.2.15', '10.0.2.2'))
    if (lan && !this.#options.configuresNetwork)
      await this.output(networkScript(`192.168.${lan.number}.${lan.last}`, `192.168.${lan.number}.1`))
  }

  async #connect(socket: string, timeoutMs: number): Promise<void> {
    const { promise: ready, resolve, reject } = Promise.withResolvers<void>()
    let rest = ''
    const take = (line: string) => {
      if (line === 'ready') return resolve()
      const [number, exitCode, text = ''] = line.split(' ')
      const answered = this.#waiting.get(Number(number))
      this.#waiting.delete(Number(number))
      answered?.({ exitCode: Number(exitCode), stdout: Buffer.from(text, 'base64').toString(), stderr: '' })
    }
    const connection = await this.#open(socket, (bytes) => {
      const lines = (rest + bytes.toString()).split('\n')
      rest = lines.pop()!
      for (const line of lines) take(line.trim())
    })
    const timer = setTimeout(() => reject(new Error('the machine does not come up')), timeoutMs)
    this.#line = { write: (text) => connection.write(text), close: () => connection.end() }
    void this.#qemu!.exited.then((exitCode) => reject(new Error(`qemu ended with ${exitCode}`)))
    try {
      await ready
    } catch (error) {
      throw new Error(`${(error as Error).message}:\n${await this.consoleTail()}`)
    } finally {
      clearTimeout(timer)
    }
  }

  /** Tries until QEMU listens, which is a moment after the socket's file appears. */
  async #open(unix: string, received: (bytes: Buffer) => void): Promise<Socket> {
    for (;;) {
      const socket = { data: (_: Socket, bytes: Buffer) => received(bytes) }
      const connection = await Bun.connect({ unix, socket }).catch(() => undefined)
      if (connection) return connection
      const end = this.#qemu!.exitCode ?? this.#qemu!.signalCode
      if (end !== null) throw new Error(`qemu ended with ${end}`)
      await Bun.sleep(20)
    }
  }

  /** Runs a shell script on it; `stdout` holds all that it printed. Throws when the machine does not answer in time. */
  async run(script: string, timeoutMs = 300_000): Promise<Finished> {
    const number = this.#nextNumber++
    const { promise, resolve, reject } = Promise.withResolvers<Finished>()
    this.#waiting.set(number, resolve)
    const late = () => reject(new Error(`no answer in ${timeoutMs / 1000} s to: ${script}`))
    const timer = setTimeout(late, timeoutMs)
    this.#line!.write(`${number} ${Buffer.from(script).toString('base64')}\n`)
    return promise.finally(() => clearTimeout(timer))
  }

  /** What a script printed, without the last newline; throws when it fails. */
  async output(script: string, timeoutMs?: number): Promise<string> {
    const { exitCode, stdout } = await this.run(script, timeoutMs)
    if (exitCode !== 0) throw new Error(`${script}\nexit code ${exitCode}\n${stdout}`)
    return stdout.replace(/\n$/, '')
  }

  /** Runs a script again until it succeeds and prints what is wanted; gives that. Throws with the last answer. */
  async until(script: string, wanted: RegExp, timeoutMs = 900_000): Promise<string> {
    for (const endMs = performance.now() + timeoutMs; ; ) {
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

  /** Orderly, as by its power button. */
  async shutDown(): Promise<void> {
    await this.output('systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1s systemctl poweroff')
    await this.#qemu!.exited
    await this.powerOff()
  }

  /** Waits until it shuts down or reboots, and returns the end of its console. After a reboot, call `boot`. */
  async untilStopped(): Promise<string> {
    await this.#qemu!.exited
    await this.powerOff()
    return this.consoleTail()
  }

  /** As when its plug is pulled; what the kernel had not written is on the disk nevertheless when `sync` was run. */
  async powerOff(): Promise<void> {
    this.#line?.close()
    this.#waiting.clear()
    this.#qemu?.kill('SIGKILL')
    await this.#qemu?.exited
    this.#qemu = undefined
    rmSync(join(this.directory, 'line.sock'), { force: true })
  }

  async remove(): Promise<void> {
    await this.powerOff()
    rmSync(this.directory, { recursive: true, force: true })
  }

  async consoleTail(): Promise<string> {
    const log = await Bun.file(join(this.directory, 'console.log'))
      .text()
      .catch(() => '')
    return log.split('\n').slice(-40).join('\n')
  }
}

function networkCard({ network, lan }: MachineOptions): string {
  if (lan) {
    const mac = `52:54:00:00:00:${lan.last.toString(16).padStart(2, '0')}`
    return `tap,model=virtio-net-pci,ifname=host${lan.last},script=no,downscript=no,mac=${mac}`
  }
  const forwarded = network?.ports.map((port) => `,hostfwd=tcp:127.0.0.1:${port}-:${port}`).join('')
  return network ? `user,model=virtio-net-pci,ipv6=off${forwarded}` : 'none'
}

function equip(root: string): void {
  const sbin = join(root, 'usr/local/sbin')
  mkdirSync(sbin, { recursive: true })
  writeFileSync(join(sbin, 'serve-commands'), servingScript, { mode: 0o755 })
  writeFileSync(join(sbin, 'bare-init'), bareInit, { mode: 0o755 })
  const units = join(root, 'etc/systemd/system')
  writeFileSync(join(units, 'serve-commands.service'), servingUnit)
  mkdirSync(join(units, 'multi-user.target.wants'), { recursive: true })
  const link = join(units, 'multi-user.target.wants/serve-commands.service')
  Bun.spawnSync(['ln', '-sf', '/etc/systemd/system/serve-commands.service', link])
  // The console takes no logins; a getty on it would wait for a device for 90 s.
  Bun.spawnSync(['ln', '-sf', '/dev/null', join(units, 'serial-getty@ttyS0.service')])
  writeFileSync(join(root, 'etc/fstab'), '/dev/vda / ext4 rw 0 1\n')
  writeFileSync(join(root, 'etc/hostname'), 'machine\n')
  writeFileSync(join(root, 'etc/hosts'), '127.0.0.1 localhost machine\n')
  rmSync(join(root, 'etc/resolv.conf'), { force: true })
  writeFileSync(join(root, 'etc/resolv.conf'), '')
}
