/** What the production guide says that you need: four empty hosts, a laptop, and services on the internet. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSigningKey } from '../../fixtures/signed-release.ts'
import { type Finished, output, run } from '../../lab/command.ts'
import type { Host } from '../../lab/host.ts'
import { Lab } from '../../lab/lab.ts'
import { Laptop } from '../../lab/laptop.ts'
import type { RealServer } from '../../lab/real-server.ts'
import { OutsideHost } from '../outside-host.ts'
import { serveRegistry } from '../registry.ts'
import { serveS3 } from '../s3-server.ts'
import type { HostName, MachineName } from './page.ts'

const dockerHub = 'registry-1.docker.io'
const officeAddress = '51.10.0.2'
const commandTimeoutMs = 1_500_000
export const webhookPort = 8080

const webhookReceiver = `Bun.serve({ port: ${webhookPort}, async fetch(request) {
  console.log(new URL(request.url).pathname, JSON.stringify(await request.text()))
  return new Response()
} })`

export class World {
  readonly hosts = {} as Record<HostName, RealServer>
  outside!: OutsideHost
  /** The values of the bucket's credentials, by their names. */
  bucket!: Record<string, string>
  #laptop!: Laptop
  readonly #undo = new AsyncDisposableStack()

  /** Call `close` even if this fails. */
  async open(): Promise<void> {
    const lab = this.#undo.adopt(await Lab.forTest('guide'), (opened) => opened.close())
    this.outside = this.#undo.adopt(await OutsideHost.open(lab, ['openssh-client']), (opened) => opened.close())
    await this.#serveInternet()
    createSigningKey(this.outside.path('ssh-key'))
    const segment = await lab.segment()
    // The bridge puts the host itself on the public segment.
    const { host: office } = await segment.publicHost('office', 2)
    await office.output(['ip', '-batch', '-'], {
      stdin: 'address flush dev wan\nlink add lan up type bridge\nlink set wan master lan\n',
    })
    const { router: shop } = await segment.network('shop', 1, 'plain')
    await segment.expireUdpMappings(shop, 30)
    await this.#addHost(lab, 'server-1', office, 4)
    await this.#addHost(lab, 'server-2', shop, 2)
    await this.#addHost(lab, 'server-3', shop, 3)
    await this.#addHost(lab, 'witness', shop, 9)
    await this.hosts['server-1'].machine.output(`set -e
      ip address flush dev eth0; ip address add ${officeAddress}/24 dev eth0; ip route replace default via 51.10.0.254
      cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys; systemctl unmask ssh; systemctl start ssh`)
    await this.#addLaptop((await segment.site('laptop', 3, 'plain')).host)
  }

  async #serveInternet(): Promise<void> {
    const { outside } = this
    await outside.certify([dockerHub])
    await serveRegistry(outside, ['hub-postgres'], 'https')
    const { credentials } = await serveS3(outside)
    this.bucket = Object.fromEntries(credentials.split('\n').map((line) => line.split('=')))
    await outside.serve(webhookPort, [process.execPath, '-e', webhookReceiver])
  }

  async #addHost(lab: Lab, name: HostName, router: Host, last: number): Promise<void> {
    const { outside } = this
    const names = `127.0.0.1 localhost\n${officeAddress} server-1\n${outside.address} ${dockerHub}\n`
    const files = {
      '/etc/hosts': outside.write('hosts', names),
      '/etc/ssl/certs/ca-certificates.crt': outside.path('ca.crt'),
      '/root/.ssh/config': outside.write('ssh-config', 'StrictHostKeyChecking accept-new\n'),
      '/root/.ssh/id_ed25519': outside.path('ssh-key'),
      '/root/.ssh/id_ed25519.pub': outside.path('ssh-key.pub'),
    }
    const host = await lab.realServer(name, router, 1, last, { files })
    this.hosts[name] = host
    await host.boot()
    await host.machine.output('rm -r /usr/local/bin/skein /etc/skein && chmod 644 /etc/hosts /etc/ssl/certs/*')
  }

  async #addLaptop(host: Host): Promise<void> {
    const laptop = await Laptop.open(host, this.outside.path('laptop'), '192.168.3.1')
    this.#laptop = laptop
    this.#undo.defer(() => host.endProcesses())
    for (const folder of ['.ssh', 'clone']) mkdirSync(join(this.home, folder), { recursive: true })
    const key = await laptop.giveToUser(this.outside.path('ssh-key'))
    // ssh ignores $HOME, and the laptop's user has no home in /etc/passwd.
    const settings = `IdentityFile ${key}\nUserKnownHostsFile /run/home/.ssh/known_hosts\nStrictHostKeyChecking accept-new`
    await Bun.write(join(laptop.directory, 'ssh_config'), `Host server-1\nHostName ${officeAddress}\n${settings}\n`)
    await this.giveHomeToUser()
  }

  /** The home directory of the laptop's user, as this machine sees it. The user works in its folder `clone`. */
  get home(): string {
    return join(this.#laptop.directory, 'run/home')
  }

  async giveHomeToUser(): Promise<void> {
    await output(['chown', '-R', `--reference=${join(this.home, 'ssh-key')}`, this.home])
  }

  /** Runs a script in bash: as root on a host, and unprivileged on the laptop. A prompt gets an empty answer. */
  run(machine: MachineName, script: string, stdin?: string): Promise<Finished> {
    const options = { stdin, timeoutMs: commandTimeoutMs }
    if (machine !== 'laptop') return run(this.hosts[machine].machine.shell(script), options)
    const laptop = this.#laptop
    const shell = laptop.asUser(`PATH=/run/home/.local/bin:${process.env.PATH}`, 'bash', '-c', `cd clone\n${script}`)
    const withSsh = ['sh', '-c', 'mount -n --bind "$0/ssh_config" /etc/ssh/ssh_config && exec setsid -w "$@"']
    return run(laptop.command([...withSsh, laptop.directory, ...shell]), options)
  }

  /** The same, but returns the standard output, and throws if the script fails. */
  async output(machine: MachineName, script: string, stdin?: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(machine, script, stdin)
    if (exitCode !== 0) throw new Error(`${machine}: ${script}\nexit code ${exitCode}\n${stdout}${stderr}`)
    return stdout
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
