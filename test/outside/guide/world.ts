/** What the production guides say that you need: empty hosts with a sudo user and no root login, a laptop, and services on the internet. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { recoveryKeysIn } from '../../../mesh/identity/recovery-key.ts'
import { createSigningKey } from '../../fixtures/signed-release.ts'
import { type Finished, output, run } from '../../lab/command.ts'
import type { Host } from '../../lab/host.ts'
import { Lab } from '../../lab/lab.ts'
import { Laptop } from '../../lab/laptop.ts'
import { quote } from '../../lab/machine/ssh.ts'
import type { RealHost, RealServer } from '../../lab/real-server.ts'
import { OutsideHost } from '../outside-host.ts'
import { serveRegistry } from '../registry.ts'
import { serveS3 } from '../s3-server.ts'
import type { HostName, MachineName } from './page.ts'

const dockerHub = 'registry-1.docker.io'
const commandTimeoutMs = 1_500_000
export const webhookPort = 8080

const webhookReceiver = `Bun.serve({ port: ${webhookPort}, async fetch(request) {
  console.log(new URL(request.url).pathname, JSON.stringify(await request.text()))
  return new Response()
} })`

const addUser = `set -e; rm -r /usr/local/bin/skein /etc/skein; chmod 644 /etc/hosts /etc/ssl/certs/ca-certificates.crt
useradd --create-home --shell /bin/bash admin; echo 'admin ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/admin
cp ~admin/.ssh/id_ed25519.pub ~admin/.ssh/authorized_keys; chown -R admin: ~admin
echo 'PermitRootLogin no' >/etc/ssh/sshd_config.d/root.conf; systemctl unmask ssh; systemctl start ssh`

/** Addresses by host name. */
type Names = Record<string, string>

export class World {
  readonly hosts = {} as Record<HostName, RealServer>
  outside!: OutsideHost
  /** The values of the bucket's credentials, by their names. */
  bucket!: Record<string, string>
  laptop!: Laptop
  /** What all typed commands have printed. */
  printed = ''
  #lab!: Lab
  /** The lines with which the reader has set variables on the laptop. */
  #exports = ''
  readonly #undo = new AsyncDisposableStack()

  /** Serves the internet, with these images in its registry. Call `close` even if this fails. */
  async open(images: string[]): Promise<Lab> {
    this.#lab = this.#undo.adopt(await Lab.forTest('guide'), (opened) => opened.close())
    const outside = this.#undo.adopt(await OutsideHost.open(this.#lab, ['openssh-client']), (opened) => opened.close())
    this.outside = outside
    createSigningKey(outside.path('ssh-key'))
    await outside.certify([dockerHub])
    await serveRegistry(outside, images, 'https')
    const { credentials } = await serveS3(outside)
    this.bucket = Object.fromEntries(credentials.split('\n').map((line) => line.split('=')))
    await outside.serve(webhookPort, [process.execPath, '-e', webhookReceiver])
    return this.#lab
  }

  /** Starts a program that ends at `close`. */
  spawn(command: string[], log = '/dev/null'): void {
    this.#undo.adopt(Bun.spawn(command, { stdout: Bun.file(log) }), (child) => child.kill())
  }

  async addHost(name: HostName, router: Host, last: number, names: Names, system: RealHost = {}): Promise<void> {
    const { outside } = this
    const known = Object.entries({
      localhost: '127.0.0.1',
      [name]: '127.0.1.1',
      ...names,
      [dockerHub]: outside.address,
    })
    const files = {
      '/etc/hosts': outside.write('hosts', known.map(([host, address]) => `${address} ${host}\n`).join('')),
      '/etc/ssl/certs/ca-certificates.crt': outside.path('ca.crt'),
      '/home/admin/.ssh/config': outside.write('ssh-config', 'StrictHostKeyChecking accept-new\n'),
      '/home/admin/.ssh/id_ed25519': outside.path('ssh-key'),
      '/home/admin/.ssh/id_ed25519.pub': outside.path('ssh-key.pub'),
    }
    const host = await this.#lab.realServer(name, router, 1, last, {
      ...system,
      services: [...(system.services ?? []), 'sudo'],
      files,
    })
    this.hosts[name] = host
    await host.boot()
    await host.machine.output(addUser)
  }

  async addLaptop(host: Host, nameServer: string, names: Names): Promise<void> {
    const laptop = await Laptop.open(host, this.outside.path('laptop'), nameServer)
    this.laptop = laptop
    this.#undo.defer(() => host.endProcesses())
    for (const folder of ['.ssh', 'clone']) mkdirSync(join(this.home, folder), { recursive: true })
    const key = await laptop.giveToUser(this.outside.path('ssh-key'))
    // ssh ignores $HOME, and the laptop's user has no home in /etc/passwd.
    const settings = `User admin\nIdentityFile ${key}\nUserKnownHostsFile /run/home/.ssh/known_hosts\nStrictHostKeyChecking accept-new`
    const hosts = Object.entries(names).map(([name, address]) => `Host ${name}\nHostName ${address}\n`)
    await Bun.write(join(laptop.directory, 'ssh_config'), `${settings}\n${hosts.join('')}`)
    await this.giveHomeToUser()
  }

  /** The home directory of the laptop's user, as this machine sees it. The user works in its folder `clone`. */
  get home(): string {
    return join(this.laptop.directory, 'run/home')
  }

  async giveHomeToUser(): Promise<void> {
    await output(['chown', '-R', `--reference=${join(this.home, 'ssh-key')}`, this.home])
  }

  /** Runs a script in bash: as root on a host, and unprivileged on the laptop. A prompt gets an empty answer. */
  run(machine: MachineName, script: string, stdin?: string): Promise<Finished> {
    const options = { stdin, timeoutMs: commandTimeoutMs }
    if (machine !== 'laptop') return run(this.hosts[machine].machine.shell(script), options)
    const laptop = this.laptop
    const shell = laptop.asUser(
      `PATH=/run/home/.local/bin:${process.env.PATH}`,
      'bash',
      '-c',
      `cd clone\n${this.#exports}${script}`,
    )
    const withSsh = ['sh', '-c', 'mount -n --bind "$0/ssh_config" /etc/ssh/ssh_config && exec setsid -w "$@"']
    return run(laptop.command([...withSsh, laptop.directory, ...shell]), options)
  }

  /** The same, but returns the standard output, and throws if the script fails. */
  async output(machine: MachineName, script: string, stdin?: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(machine, script, stdin)
    if (exitCode !== 0) throw new Error(`${machine}: ${script}\nexit code ${exitCode}\n${stdout}${stderr}`)
    return stdout
  }

  /** Runs a line of the guide. On a host, the sudo user types it at a terminal. */
  async type(machine: MachineName, line: string): Promise<string> {
    if (line.startsWith('export ')) this.#exports += `${line}\n`
    const atTerminal = `cd ~admin && ${quote(['runuser', '-u', 'admin', '--', 'script', '-qec', line, '/dev/null'])}`
    // The reader has stored the recovery key that an earlier command printed.
    const pasted = line.includes('add-destination') ? recoveryKeysIn(this.printed)[0] : undefined
    const keys = line.includes('rm -i ') ? 'y\n' : pasted
    const printed = await this.output(machine, machine === 'laptop' ? line : atTerminal, keys)
    this.printed += printed
    return printed
  }

  /** One line for each request that the webhook receiver got at this path. */
  requestsTo(path: string): string[] {
    const lines = readFileSync(this.outside.path(`${webhookPort}.log`), 'utf8').split('\n')
    return lines.filter((line) => line.startsWith(`${path} `))
  }

  close(): Promise<void> {
    return this.#undo.disposeAsync()
  }
}
