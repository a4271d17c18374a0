/** BIRD and FRR as a site's router, in a host of the lab. Neither is installed on the machine. */
import { existsSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { ControlSocket } from '../../../agent/feature/network/bgp/speaker/control-socket.ts'
import { unpackBird } from '../../../agent/payload/bird-program.ts'
import { fetchDebianPackages } from '../../../scripts/debian/fetch.ts'
import { debianNames, type Target } from '../../../scripts/payload/packages.ts'
import { output } from '../command.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'

export const routerAsn = 64513
export const nodeAsn = 64512
/** With characters that have a meaning in BIRD's configuration. */
export const routerPassword = "s3cret;}{/*'$"

export interface RouterOptions {
  host: Host
  directory: string
  /** The unpacked payload of a node that has started. */
  payload: string
  neighbours: string[]
  /** IPv4 prefixes that the router announces. */
  offers: string[]
  hasBfd: boolean
  /** For BIRD only: more options of each session. */
  sessionOptions?: string
}

export interface Router {
  /** The daemon's own description of a route, with its attributes. */
  describe(prefix: string): Promise<string>
  stop(): Promise<void>
}

/** The next hops of a prefix in a host's kernel. */
export async function nextHops(host: Host, prefix: string): Promise<string[]> {
  const text = await host.output(['ip', prefix.includes(':') ? '-6' : '-4', 'route', 'show', prefix])
  return [...text.matchAll(/via (\S+)/g)].map(([, hop]) => hop!).sort()
}

async function stopAll(children: Subprocess[]): Promise<void> {
  for (const child of children.toReversed()) {
    child.kill()
    await child.exited
  }
}

export async function startBird({
  sessionOptions = '',
  payload,
  host,
  directory,
  neighbours,
  offers,
  hasBfd,
}: RouterOptions): Promise<Router> {
  await mkdir(directory, { recursive: true })
  const command = await unpackBird({ path: (name) => join(payload, name) }, join(directory, 'program'))
  const [file, socket] = [join(directory, 'bird.conf'), join(directory, 'bird.sock')]
  const sessions = neighbours.map(
    (address) => `protocol bgp {
      local as ${routerAsn}; neighbor ${address} as ${nodeAsn}; passive on; error wait time 1, 2;
      authentication md5; password "${routerPassword}"; bfd ${hasBfd ? 'on' : 'off'}; ${sessionOptions}
      ipv4 { import all; export where source = RTS_STATIC; }; ipv6 { import all; export none; };
    }`,
  )
  await Bun.write(
    file,
    `router id 192.0.2.1; log stderr { fatal }; protocol device {}
    protocol bfd { interface "*" { interval 200 ms; multiplier 3; }; }
    protocol kernel { merge paths on; ipv4 { export where source = RTS_BGP; }; }
    protocol kernel { merge paths on; ipv6 { export where source = RTS_BGP; }; }
    protocol static { ipv4; ${offers.map((prefix) => `route ${prefix} blackhole;`).join(' ')} }
    ${sessions.join('\n')}`,
  )
  const child = Bun.spawn(host.command([...command, '-f', '-c', file, '-s', socket]), { stdout: 'ignore' })
  return {
    async describe(prefix) {
      const control = await ControlSocket.open(socket)
      return (await control.request(`show route ${prefix} all`).finally(() => control.close())).join('\n')
    },
    stop: () => stopAll([child]),
  }
}

function frrConfiguration({ neighbours, offers, hasBfd }: RouterOptions): Record<string, string> {
  const bgpd = `router bgp ${routerAsn}
    no bgp ebgp-requires-policy
    no bgp network import-check
    neighbor skein peer-group
    neighbor skein remote-as ${nodeAsn}
    neighbor skein password ${routerPassword}
    neighbor skein passive
    ${hasBfd ? 'neighbor skein bfd\nneighbor skein bfd profile fast' : ''}
    ${neighbours.map((address) => `neighbor ${address} peer-group skein`).join('\n')}
    address-family ipv4 unicast
    ${offers.map((prefix) => `network ${prefix}`).join('\n')}
    exit-address-family
    address-family ipv6 unicast
    neighbor skein activate
    exit-address-family\n`
  return { zebra: '', bfdd: 'bfd\n profile fast\n receive-interval 200\n transmit-interval 200\n', bgpd }
}

export async function startFrr(options: RouterOptions): Promise<Router> {
  const { host, directory } = options
  const { architecture, triplet } = debianNames[`linux-${process.arch}` as Target]
  const wishes = ['frr', 'libyang2', 'libc-ares2', 'libjson-c5'].map((name) => ({ name, suite: 'bookworm' }))
  await mkdir(join(directory, 'run/frr'), { recursive: true })
  for (const { file } of fetchDebianPackages({ cache: 'frr', architecture, wishes }))
    await output(['dpkg-deb', '--extract', file, directory])
  // FRR's group, PAM file and directories have fixed paths, so each process gets them in a mount namespace.
  await Bun.write(join(directory, 'group'), 'root:x:0:\nfrrvty:x:0:root\n')
  const script = `mount --bind $0/group /etc/group && mount --bind $0/run /run && mount -t tmpfs none /var/tmp &&
    mount --bind $0/etc/pam.d /etc/pam.d &&
    LD_LIBRARY_PATH=$0/usr/lib/${triplet}:$0/usr/lib/${triplet}/frr exec "$@"`
  const inside = (program: string, ...words: string[]) =>
    host.command(['unshare', '--mount', 'sh', '-c', script, directory, join(directory, program), ...words])
  const children: Subprocess[] = []
  for (const [daemon, text] of Object.entries(frrConfiguration(options))) {
    const file = join(directory, `${daemon}.conf`)
    await Bun.write(file, text)
    const command = inside(
      `usr/lib/frr/${daemon}`,
      '-u',
      'root',
      '-g',
      'root',
      '-P',
      '0',
      '-f',
      file,
      '--log',
      `file:${file}.log`,
    )
    await rm(join(directory, `run/frr/${daemon}.vty`), { force: true })
    children.push(Bun.spawn(command, { stdout: 'ignore' }))
    await until(daemon, () => existsSync(join(directory, `run/frr/${daemon}.vty`)))
  }
  return {
    describe: (prefix) => output(inside('usr/bin/vtysh', '-c', `show ip bgp ${prefix}`)),
    stop: () => stopAll(children),
  }
}
