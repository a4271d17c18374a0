/** BIND and Avahi. They are unpacked and not installed, because their packages start services on the host. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { machine, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { fetchDebianPackages } from '../../scripts/debian/fetch.ts'
import { debianNames, type Target } from '../../scripts/payload/packages.ts'
import { output } from '../lab/command.ts'
import type { Host } from '../lab/host.ts'
import { until } from '../lab/until.ts'

const packages = ['bind9', 'bind9-libs', 'avahi-daemon', 'libavahi-core7', 'libavahi-common3', 'libdaemon0']
const key = `// For Skein\r\nkey "Skein." {\r\n\talgorithm hmac-sha256;\r\n\tsecret "${btoa('a secret of these tests')}";\r\n};\r\n`
/** Avahi's account and socket exist only in its own mount namespace. */
const withOwnFiles =
  'mount --bind passwd /etc/passwd && mount --bind group /etc/group && mount --bind . /run && exec "$@"'

export interface Bind {
  /** The sorted values, separated by spaces. */
  lookUp(name: string, type?: string): Promise<string>
  /** Runs commands of nsupdate, as an administrator would. */
  update(...commands: string[]): Promise<unknown>
}

export interface Avahi {
  /** The address, or '' after five seconds. It asks as nss-mdns does. */
  resolve(name: string, family?: 4 | 6): Promise<string>
  stop(): void
}

export class NameServers {
  readonly #directory = mkdtempSync(join(tmpdir(), 'skein-names-'))
  readonly #children: Subprocess[] = []
  readonly keyFile = join(this.#directory, 'skein.key')

  static async unpack(): Promise<NameServers> {
    const { architecture } = debianNames[`linux-${process.arch}` as Target]
    const wishes = packages.map((name) => ({ name, suite: 'bookworm' as const }))
    const fetched = fetchDebianPackages({ cache: 'name-servers', architecture, wishes })
    const servers = new NameServers()
    for (const { file } of fetched) await output(['dpkg-deb', '--extract', file, servers.#directory])
    writeFileSync(servers.keyFile, key)
    return servers
  }

  /** Serves `shop.test` with these records. The key may not update `frozen.test`, and may not transfer `hidden.test`. */
  async bind(host: Host, records: string[] = []): Promise<Bind> {
    const head = '$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A 127.0.0.1\n'
    const settings = `${key} controls {};
      options { pid-file none; session-keyfile none; recursion no; dnssec-validation no; notify no; allow-transfer { key skein; }; };
      zone "shop.test" { type primary; file "shop"; update-policy { grant skein zonesub A AAAA CNAME TXT; }; };
      zone "frozen.test" { type primary; file "empty"; };
      zone "hidden.test" { type primary; file "empty"; allow-transfer { none; }; };`
    const files = { settings, empty: head, shop: `${head}${records.join('\n')}\n` }
    await this.#start(host, [this.#program('named'), '-g', '-n', '1', '-c', 'settings'], files, ' running\n')
    return {
      lookUp: async (name, type = 'A') =>
        (await host.output(['dig', '+short', '+tcp', '@127.0.0.1', name, type])).trim().split('\n').sort().join(' '),
      update: (...commands) =>
        host.output(['nsupdate', '-v', '-k', this.keyFile], {
          stdin: ['server 127.0.0.1', 'zone shop.test', ...commands, 'send\n'].join('\n'),
        }),
    }
  }

  /** Speaks over one address family, on `eth0`. */
  async avahi(host: Host, hostName: string, transport: 4 | 6): Promise<Avahi> {
    const server = [
      `host-name=${hostName}`,
      'enable-dbus=no',
      'allow-interfaces=eth0',
      `use-ipv${transport}=yes`,
      `use-ipv${transport === 4 ? 6 : 4}=no`,
    ]
    const settings = ['[server]', ...server, '[wide-area]', 'enable-wide-area=no', ''].join('\n')
    const files = { settings, passwd: 'avahi:*:0:0::/:/bin/sh\n', group: 'avahi:*:0:\n' }
    const isolated = ['unshare', '--mount', '--propagation', 'private', 'sh', '-c', withOwnFiles, 'sh']
    const command = [this.#program('avahi-daemon'), '-f', 'settings', '--no-drop-root', '--no-chroot', '--no-rlimits']
    const { cwd, child } = await this.#start(host, [...isolated, ...command], files, 'Server startup complete')
    return {
      async resolve(name, family = 4) {
        const socket = connect(join(cwd, 'avahi-daemon/socket'))
        socket.write(`RESOLVE-HOSTNAME-IPV${family} ${name}\n`)
        const line = Buffer.concat(await Array.fromAsync<Buffer>(socket))
          .toString()
          .trim()
        return line.startsWith('+') ? line.split(' ').at(-1)! : ''
      },
      stop: () => child.kill(),
    }
  }

  async close(): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL')
    await Promise.all(this.#children.map(({ exited }) => exited))
    rmSync(this.#directory, { recursive: true, force: true })
  }

  #program(name: string): string {
    return join(this.#directory, 'usr/sbin', name)
  }

  async #start(host: Host, command: string[], files: Record<string, string>, readyText: string) {
    const cwd = join(this.#directory, String(this.#children.length))
    mkdirSync(cwd)
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
    const log = join(cwd, 'log')
    const env = { PATH: process.env.PATH, LD_LIBRARY_PATH: join(this.#directory, `usr/lib/${machine()}-linux-gnu`) }
    const child = Bun.spawn(host.command(command), { cwd, env, stdio: ['ignore', 'ignore', Bun.file(log)] })
    this.#children.push(child)
    await until(`${command.join(' ')} has started`, () => {
      const text = existsSync(log) ? readFileSync(log, 'utf8') : ''
      if (child.exitCode !== null) throw new Error(text)
      return text.includes(readyText)
    })
    return { cwd, child }
  }
}
