import type { Subprocess } from 'bun'
import { output } from './command.ts'
import { DelayBox, type Line } from './delay-box.ts'
import { Host } from './host.ts'
import {
  distanceRules,
  forwardFilter,
  mtuRules,
  type NatKind,
  natRules,
  routerRules,
  sixFirewall,
} from './router-rules.ts'
import { firstDhtNumber, StockDht } from './stock-dht.ts'
import { until } from './until.ts'

export type { NatKind }

/**
 * How a site reaches the internet. `carrier` is a plain router behind a carrier's NAT, which has random ports and no
 * hairpinning. `ipv6-only` has a stateful firewall. `udp-blocked` and `proxy-only` have plain NAT.
 */
export type SiteKind = NatKind | 'public' | 'carrier' | 'ipv6-only' | 'udp-blocked' | 'proxy-only'

export interface SiteOptions {
  /** IPv6 beside IPv4: 2001:db8:1:NUMBER::2 behind a stateful firewall, or 2001:db8:10::NUMBER on a public host. */
  hasIpv6?: boolean
  /** Another `carrier` site, whose carrier NAT this one shares. */
  sharesCarrierWith?: Site
  /** The quality of the uplink. By default it has no delay and no limit. */
  line?: Line
}

/** A site with one host. */
export interface Site {
  host: Host
  /** The host's default gateway. A public host has none. */
  router: Host | undefined
  /** What has the public address on its interface `wan`: the router, the carrier's NAT or the public host. */
  uplink: Host
  /** The environment that programs need there. */
  env: Record<string, string>
}

const proxy = { number: 199, port: 3128 }
const sixGateway = '2001:db8:10::ffff'

/**
 * Public hosts on one segment, and sites behind NAT routers on it. Public addresses look routable (51.10.0.0/24): DHT
 * nodes treat private ones specially. Routers let nothing in that was not asked for. The numbers from 199 are
 * those of the proxy and the DHT, if a test uses them.
 */
export class NatLab {
  readonly #prefix: string
  readonly #hosts: Host[] = []
  readonly #segment: Host
  readonly #lines: DelayBox[] = []
  #dht: StockDht | undefined
  #proxy: Subprocess | undefined

  private constructor(prefix: string, segment: Host) {
    this.#prefix = prefix
    this.#segment = segment
    this.#hosts.push(segment)
  }

  static async open(prefix: string): Promise<NatLab> {
    const segment = await Host.create(`${prefix}-wan`)
    // Without an address of its own, a bridge takes that of a port, and changes it as hosts are added.
    await segment.output(['ip', 'link', 'add', 'wan', 'address', '02:00:00:00:00:01', 'type', 'bridge'])
    await segment.output(['ip', 'link', 'set', 'wan', 'up'])
    return new NatLab(prefix, segment)
  }

  /** A host with an address of its own on the public segment: 51.10.0.NUMBER. */
  async publicHost(name: string, number: number): Promise<{ host: Host; address: string }> {
    const host = await this.#host(name)
    await this.#plug(host, name, number)
    return { host, address: `51.10.0.${number}` }
  }

  /** A public host with IPv6 alone, 2001:db8:10::NUMBER, whose firewall lets in only what answers. */
  async sixHost(name: string, number: number): Promise<{ host: Host; address: string }> {
    const host = await this.#host(name)
    await this.#plug(host, name, number)
    const address = `2001:db8:10::${number}`
    await host.output(['ip', 'addr', 'flush', 'dev', 'wan'])
    await host.output(['ip', 'addr', 'add', `${address}/64`, 'dev', 'wan', 'nodad'])
    await host.output(['nft', '-f', '-'], { stdin: sixFirewall('input') })
    return { host, address }
  }

  /** A host 192.168.NUMBER.2 behind a router whose public address is 51.10.0.NUMBER. */
  async site(name: string, number: number, nat: NatKind): Promise<{ host: Host; router: Host }> {
    const { router } = await this.network(name, number, nat)
    return { router, host: await this.networkHost(name, router, number, 2) }
  }

  /**
   * A site as on the internet, with the public address 51.10.0.NUMBER and the host 192.168.NUMBER.2. Its routers forget a
   * UDP mapping after 30 s. From now on, UDP packets with a TTL below 6 expire on the public segment.
   */
  async internetSite(name: string, number: number, kind: SiteKind, options: SiteOptions = {}): Promise<Site> {
    await this.#segment.output(['nft', '-f', '-'], { stdin: distanceRules })
    const site = await this.#ipv4Site(name, number, kind, options.sharesCarrierWith)
    const { host, router, uplink } = site
    if (options.line) await this.degradeUplink(uplink, number, options.line)
    if (options.hasIpv6 || kind === 'ipv6-only') await this.#addIpv6(site, name, number)
    if (router === undefined) return site
    for (const nat of new Set([router, uplink])) await this.expireUdpMappings(nat, 30)
    const filter = (...rules: string[]) => router.output(['nft', '-f', '-'], { stdin: forwardFilter('only', rules) })
    if (kind === 'ipv6-only') await host.output(['ip', '-4', 'addr', 'flush', 'dev', 'eth0'])
    if (kind === 'udp-blocked') await filter('meta l4proto udp drop')
    if (kind === 'proxy-only') {
      await filter(`ip daddr 51.10.0.${proxy.number} tcp dport ${proxy.port} accept`, 'oifname "wan" drop')
      const url = await this.#startProxy()
      site.env = { HTTP_PROXY: url, HTTPS_PROXY: url }
    }
    return site
  }

  /** Starts a DHT of stock hyperdht nodes. It ends with the lab. */
  async dht(nodeCount = 24): Promise<StockDht> {
    this.#dht = await StockDht.start((await this.publicHost('dht', firstDhtNumber)).host)
    for (let count = 0; count < nodeCount; count++) await this.#dht.add()
    return this.#dht
  }

  /** Gives a public host the address 2001:db8:10::NUMBER as well, and a route to the sites that have IPv6. */
  async addPublicIpv6(host: Host, number: number, device = 'wan'): Promise<string> {
    const address = `2001:db8:10::${number}`
    await this.#segment.output(['sysctl', '-qw', 'net.ipv6.conf.all.forwarding=1'])
    // A router resolves no neighbour while its link-local address is tentative, so each gets one that is usable at once.
    await ip(this.#segment, `addr replace ${sixGateway}/64 dev wan nodad`, 'addr replace fe80::ffff/64 dev wan nodad')
    await ip(host, `addr add fe80::${number}/64 dev ${device} nodad`)
    await ip(host, `addr add ${address}/64 dev ${device} nodad`, `route add ::/0 via ${sixGateway}`)
    const line = await this.#lineOf(number)
    if (line === undefined || device !== 'wan') return address
    await this.#segment.output(['sysctl', '-qw', 'net.ipv6.conf.wan.proxy_ndp=1', 'net.ipv6.neigh.wan.proxy_delay=0'])
    await ip(this.#segment, `route add ${address} dev ${line}`, `neigh add proxy ${address} dev wan`)
    return address
  }

  /** A local network 192.168.NUMBER.0/24 without hosts; with a router to the public segment, or with none. */
  async network(name: string, number: number, nat: NatKind | 'none'): Promise<{ router: Host }> {
    const router = await this.#host(`${name}-nat`)
    await router.output(['ip', 'link', 'add', 'lan', 'type', 'bridge'])
    await router.output(['ip', 'link', 'set', 'lan', 'up'])
    if (nat === 'none') return { router }
    await this.#plug(router, `${name}n`, number)
    await router.output(['ip', 'addr', 'add', `192.168.${number}.1/24`, 'dev', 'lan'])
    await router.output(['sysctl', '-qw', 'net.ipv4.ip_forward=1'])
    await router.output(['nft', '-f', '-'], { stdin: routerRules(nat) })
    return { router }
  }

  /** A host 192.168.NUMBER.LAST on a local network; interface eth0. */
  async networkHost(name: string, router: Host, number: number, last: number): Promise<Host> {
    const host = await this.#host(name)
    const port = `host${last}`
    const link = ['ip', 'link', 'add', port, 'netns', router.name, 'type', 'veth', 'peer', 'name', 'eth0']
    await output([...link, 'netns', host.name])
    await router.output(['ip', 'link', 'set', port, 'master', 'lan', 'up'])
    await host.output(['ip', 'addr', 'add', `192.168.${number}.${last}/24`, 'dev', 'eth0'])
    await host.output(['ip', 'link', 'set', 'eth0', 'up'])
    await host.output(['ip', 'route', 'add', 'default', 'via', `192.168.${number}.1`])
    return host
  }

  /** Replaces the uplink of the router 51.10.0.NUMBER by a slow or lossy line. */
  async degradeUplink(router: Host, number: number, line: Line): Promise<void> {
    const [segment, device] = [this.#segment, `line${number}`]
    await router.output(['ip', 'link', 'delete', 'wan'])
    const site = { host: router, address: `51.10.0.${number}/24` }
    this.#lines.push(await DelayBox.join(site, { host: segment, address: '51.10.0.254/32' }, line, device))
    await router.output(['ip', '-batch', '-'], {
      stdin: `link set ${device} down\nlink set ${device} name wan\nlink set wan up\n`,
    })
    // The line carries no Ethernet frames, so the segment routes to it and answers ARP requests for the router.
    await segment.output(['ip', 'route', 'replace', '51.10.0.0/24', 'dev', 'wan'])
    await segment.output(['ip', 'route', 'add', `51.10.0.${number}/32`, 'dev', device])
    const settings = ['ip_forward=1', 'conf.wan.proxy_arp=1', 'neigh.wan.proxy_delay=0']
    await segment.output(['sysctl', '-qw', ...settings.map((setting) => `net.ipv4.${setting}`)])
  }

  /** The router forgets a UDP mapping after this long without a packet. */
  async expireUdpMappings(router: Host, seconds: number): Promise<void> {
    const timeouts = ['udp_timeout', 'udp_timeout_stream']
    await router.output(['sysctl', '-qw', ...timeouts.map((name) => `net.netfilter.nf_conntrack_${name}=${seconds}`)])
  }

  /** From now on the router lets no UDP through to or from the public segment. */
  async blockUdp(router: Host): Promise<void> {
    await router.output(['nft', 'insert', 'rule', 'ip', 'router', 'forward', 'meta', 'l4proto', 'udp', 'drop'])
  }

  /** The router of a site restarts: it has forgotten all connections, and may have another public address .NUMBER. */
  async restartRouter(router: Host, number: number): Promise<void> {
    // The kernel forgets what it has masqueraded when the address goes.
    await router.output(['ip', '-4', 'addr', 'flush', 'dev', 'wan'])
    await router.output(['ip', 'addr', 'add', `51.10.0.${number}/24`, 'dev', 'wan'])
  }

  /** The carrier gives the router 51.10.0.FROM another public address, on a degraded uplink too. */
  async changePublicAddress(router: Host, from: number, to: number): Promise<void> {
    const line = await this.#lineOf(from)
    if (line !== undefined) {
      const routes = `route delete 51.10.0.${from}/32\nroute add 51.10.0.${to}/32 dev ${line}\n`
      await this.#segment.output(['ip', '-batch', '-'], { stdin: routes })
    }
    await this.restartRouter(router, to)
  }

  /** Changes how a router maps ports. Existing mappings stay until they expire or the router's address changes. */
  async changeNat(router: Host, nat: NatKind): Promise<void> {
    await router.output(['nft', '-f', '-'], { stdin: natRules(nat) })
  }

  /** The uplink of 51.10.0.NUMBER drops packets above this size in both directions, and sends no ICMP error. 1500 restores it. */
  async limitMtu(uplink: Host, number: number, mtu: number): Promise<void> {
    const [{ link_index }] = JSON.parse(await uplink.output(['ip', '-json', 'link', 'show', 'wan']))
    const ports = JSON.parse(await this.#segment.output(['ip', '-json', 'link'])) as {
      ifindex: number
      ifname: string
    }[]
    const port = (await this.#lineOf(number)) ?? ports.find(({ ifindex }) => ifindex === link_index)!.ifname
    for (const [host, device] of [
      [uplink, 'wan'],
      [this.#segment, port],
    ] as const) {
      // Otherwise a batch of small segments would cross the line as one large packet.
      await ip(host, `link set ${device} gso_max_segs 1`)
      await host.output(['nft', '-f', '-'], { stdin: mtuRules(device, mtu) })
    }
  }

  /** A host of a local network moves to another address there: connections from the old one are gone. */
  async moveHost(host: Host, number: number, from: number, to: number): Promise<void> {
    await host.output(['ip', 'addr', 'del', `192.168.${number}.${from}/24`, 'dev', 'eth0'])
    await host.output(['ip', 'addr', 'add', `192.168.${number}.${to}/24`, 'dev', 'eth0'])
    await host.output(['ip', 'route', 'replace', 'default', 'via', `192.168.${number}.1`])
  }

  /** The router of a local network gives a host the address .LAST there, and no other. */
  async readdress(host: Host, number: number, last: number): Promise<void> {
    await host.output(['ip', 'addr', 'flush', 'dev', 'eth0'])
    await host.output(['ip', 'addr', 'add', `192.168.${number}.${last}/24`, 'dev', 'eth0'])
    await host.output(['ip', 'route', 'replace', 'default', 'via', `192.168.${number}.1`])
  }

  async close(): Promise<void> {
    await this.#dht?.stop()
    this.#proxy?.kill('SIGKILL')
    await this.#proxy?.exited
    for (const line of this.#lines.splice(0)) await line.remove()
    for (const host of this.#hosts.splice(0).reverse()) await host.remove()
  }

  async #ipv4Site(name: string, number: number, kind: SiteKind, neighbour: Site | undefined): Promise<Site> {
    if (kind === 'public') {
      const { host } = await this.publicHost(name, number)
      return { host, router: undefined, uplink: host, env: {} }
    }
    const isNat = kind === 'port-changing' || kind === 'random' || kind === 'tracking'
    const { host, router } = await this.site(name, number, isNat ? kind : 'plain')
    if (kind !== 'carrier') return { host, router, uplink: router, env: {} }
    await ip(router, 'link delete wan')
    const uplink = neighbour?.uplink ?? (await this.network(`${name}c`, number, 'random')).router
    if (neighbour === undefined)
      await ip(
        uplink,
        'link set lan address 02:00:00:00:00:02',
        'addr flush dev lan',
        'addr add 100.64.0.254/24 dev lan',
      )
    await ip(uplink, `link add site${number} type veth peer name wan netns ${router.name}`)
    await ip(uplink, `link set site${number} master lan up`)
    await ip(router, `addr add 100.64.0.${number}/24 dev wan`, 'link set wan up', 'route add default via 100.64.0.254')
    return { host, router, uplink, env: {} }
  }

  async #addIpv6({ host, router, uplink }: Site, name: string, number: number): Promise<void> {
    if (router === undefined) return void (await this.addPublicIpv6(host, number))
    // A carrier routes IPv6 past its NAT, so such a router gets an interface of its own on the public segment.
    const device = router === uplink ? 'wan' : 'wan6'
    if (router !== uplink) {
      await ip(this.#segment, `link add ${name}6 master wan up type veth peer name wan6 netns ${router.name}`)
      await ip(router, 'link set wan6 up')
    }
    const [outside, prefix] = [await this.addPublicIpv6(router, number, device), `2001:db8:1:${number}::`]
    const line = device === 'wan' ? await this.#lineOf(number) : undefined
    await ip(this.#segment, `route add ${prefix}/64 ${line === undefined ? `via ${outside}` : `dev ${line}`}`)
    await router.output(['sysctl', '-qw', 'net.ipv6.conf.all.forwarding=1'])
    await router.output(['nft', '-f', '-'], { stdin: sixFirewall('forward') })
    await ip(router, `addr add ${prefix}1/64 dev lan nodad`, 'addr add fe80::1/64 dev lan nodad')
    await ip(host, `addr add ${prefix}2/64 dev eth0 nodad`, `route add ::/0 via ${prefix}1`)
  }

  /** Starts tinyproxy on a public host with both IP families, unless it runs already. Returns its URL. */
  async #startProxy(): Promise<string> {
    if (this.#proxy === undefined) {
      const { host } = await this.publicHost('proxy', proxy.number)
      await this.addPublicIpv6(host, proxy.number)
      const settings = new Blob([`Port ${proxy.port}\nTimeout 600\nLogLevel Critical\n`])
      const command = host.command(['tinyproxy', '-d', '-c', '/dev/stdin'])
      this.#proxy = Bun.spawn(command, { stdin: settings, stdout: 'ignore', stderr: 'inherit' })
      await until('tinyproxy listens', async () => (await host.output(['ss', '-Hltn'])) !== '')
    }
    return `http://51.10.0.${proxy.number}:${proxy.port}`
  }

  /** The segment's device of the degraded uplink of 51.10.0.NUMBER, if it has one. */
  async #lineOf(number: number): Promise<string | undefined> {
    return /dev (line\d+)/.exec(await this.#segment.output(['ip', 'route', 'show', `51.10.0.${number}/32`]))?.[1]
  }

  async #host(name: string): Promise<Host> {
    const host = await Host.create(`${this.#prefix}-${name}`)
    this.#hosts.push(host)
    return host
  }

  /** Interface `wan` of a host, on the public segment. */
  async #plug(host: Host, port: string, number: number): Promise<void> {
    const link = ['ip', 'link', 'add', 'wan', 'netns', host.name, 'type', 'veth', 'peer', 'name', port]
    await output([...link, 'netns', this.#segment.name])
    await this.#segment.output(['ip', 'link', 'set', port, 'master', 'wan', 'up'])
    await host.output(['ip', 'addr', 'add', `51.10.0.${number}/24`, 'dev', 'wan'])
    await host.output(['ip', 'link', 'set', 'wan', 'up'])
  }
}

function ip(host: Host, ...commands: string[]): Promise<string> {
  return host.output(['ip', '-batch', '-'], { stdin: `${commands.join('\n')}\n` })
}
