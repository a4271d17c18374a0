import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import type { TransportKind } from '../../agent/network/inter-node/peer.ts'
import type { TransportMetrics } from '../../agent/network/inter-node/transport-meter.ts'
import { type Echo, echo } from '../../agent/network/test/echo.ts'
import { join, Namespace } from '../../agent/network/test/namespace.ts'
import type { TunnelTraffic } from '../../agent/network/tunnel/wire-bytes.ts'
import type { NetworkNodeOptions } from './network-node.ts'

export interface LabNode {
  number: number
  node: Namespace
  pod: Namespace
  router: Namespace | undefined
  /** What the outside sees of what leaves its pods; undefined: it does not get there. */
  outer: string | undefined
}

/** What the wire between the hosts stands for, with the beginning of its addresses. */
export const wires = { internet: '203.0.113', 'private network': '192.168.77' }
export type Wire = keyof typeof wires

type QuietOptions = Pick<NetworkNodeOptions, 'idleAfterMs' | 'isOnDemand'>

interface Running {
  child: Bun.Subprocess<'pipe', 'pipe', 'inherit' | 'ignore'>
  lines: AsyncIterator<string>
}

/**
 * How a node is connected to the others; `renumbering`: by a NAT that gives ports of its own; `narrow`: by a router without
 * NAT, behind a wire for packets of at most 1,400 bytes; `ipv6`: in the open, without an IPv4 address.
 */
export type Place = 'public' | 'nat' | 'renumbering' | 'routed' | 'narrow' | 'ipv6'

/**
 * Hosts with a pod each on a wire that stands for the internet, or for a private network: in the open, behind a NAT router,
 * or behind a router without NAT. Their links take that wire if they can, and otherwise WebSockets on a wire of their own.
 */
export class NetworkLab {
  readonly nodes: LabNode[] = []
  /** A host on the wire that is no node, and the router of those in the open. */
  readonly outside: Namespace
  /** Of the wire's addresses. */
  readonly prefix: string
  readonly #links: Namespace
  readonly #servers: Echo[] = []
  readonly #directory = mkdtempSync(joinPath(tmpdir(), 'skein-network-lab-'))
  readonly #running = new Map<number, Running>()
  #rendezvous: Bun.Subprocess<'ignore', 'ignore', 'pipe'> | undefined

  private constructor(wire: Wire) {
    this.prefix = wires[wire]
    this.outside = new Namespace('outside')
    this.#links = new Namespace('links')
    for (const namespace of [this.outside, this.#links])
      namespace.sh('sh -c "ip link add br0 type bridge; ip link set br0 up"')
    this.outside.sh(`ip addr add ${this.outsideAddress}/24 dev br0`)
    this.outside.sh('ip addr add 2001:db8::254/64 dev br0 nodad')
  }

  static async open(wire: Wire, places: Place[]): Promise<NetworkLab> {
    const lab = new NetworkLab(wire)
    lab.#servers.push(await lab.outside.enter(() => echo('outside', lab.outsideAddress, 80)))
    for (const [index, place] of places.entries()) await lab.#add(index + 1, place)
    return lab
  }

  get outsideAddress(): string {
    return `${this.prefix}.254`
  }

  get #rendezvousAddress(): string {
    return `${this.outsideAddress}:49737`
  }

  /** From now on nodes that start know a rendezvous host, which is no member. */
  async startRendezvous(): Promise<void> {
    const main = Bun.fileURLToPath(new URL('../../agent/main.ts', import.meta.url))
    const command = ['nsenter', `--net=/run/netns/${this.outside.name}`, process.execPath, main]
    const child = Bun.spawn([...command, 'rendezvous', '--listen', this.#rendezvousAddress], {
      stdin: 'ignore',
      stdout: 'ignore',
      stderr: 'pipe',
    })
    this.#rendezvous = child
    const { done } = await child.stderr.getReader().read()
    if (done) throw new Error('the rendezvous did not start')
  }

  /** Starts the network of every node; resolves when all are up. */
  async start(forcedTransport?: TransportKind, quiet?: QuietOptions): Promise<void> {
    await Promise.all(this.nodes.map((one) => this.startNode(one.number, forcedTransport, quiet)))
  }

  async startNode(number: number, forcedTransport?: TransportKind, quiet?: QuietOptions): Promise<void> {
    const { node } = this.nodes[number - 1]!
    const linkAddresses = Object.fromEntries(this.nodes.map((one) => [one.number, `10.99.0.${one.number}`]))
    const ownAddresses = Object.fromEntries(
      this.nodes.flatMap(({ number: other, router, outer }) => {
        const isBehindNat = router !== undefined && outer?.startsWith(this.prefix)
        return outer === undefined || isBehindNat ? [] : [[other, outer]]
      }),
    )
    const directory = joinPath(this.#directory, `n${number}`)
    const ipv6Hosts = this.nodes.flatMap(({ number: other, outer }) => (outer ? [] : [[other, `[2001:db8::${other}]`]]))
    const wireHosts = { ...ownAddresses, ...Object.fromEntries(ipv6Hosts) }
    const rendezvous = this.#rendezvous === undefined ? [] : [this.#rendezvousAddress]
    const options: NetworkNodeOptions = {
      number,
      linkAddresses,
      ownAddresses,
      forcedTransport,
      directory,
      wireHosts,
      rendezvous,
    }
    const script = Bun.fileURLToPath(new URL('network-node.ts', import.meta.url))
    const command = [
      'nsenter',
      `--net=/run/netns/${node.name}`,
      process.execPath,
      script,
      JSON.stringify({ ...options, ...quiet }),
    ]
    const stderr = process.env.SHOW_LOGS ? ('inherit' as const) : ('ignore' as const)
    const child = Bun.spawn(command, { stdin: 'pipe', stdout: 'pipe', stderr })
    const lines = linesOf(child.stdout)
    this.#running.set(number, { child, lines })
    const { value } = await lines.next()
    if (value !== 'ready') throw new Error(`the network of node ${number} did not start: ${value}`)
  }

  /** What `skein network` shows on this node, by the other node's number. It activates all paths unless `isPassive`. */
  async ways(number: number, isPassive = false): Promise<Map<number, TransportMetrics>> {
    const { ways } = await this.#ask(number, isPassive ? 'show' : 'measure')
    return new Map(ways.map(([name, figures]) => [Number(name.slice(1)), figures]))
  }

  async tunnelTraffic(number: number): Promise<TunnelTraffic> {
    return (await this.#ask(number, 'show')).traffic
  }

  /** From now on, or soon, a network policy lets no other node's pod but that of node 2 reach this one's. */
  async isolate(number: number): Promise<void> {
    await this.#ask(number, 'isolate')
  }

  async #ask(number: number, line: string): Promise<{ ways: [string, TransportMetrics][]; traffic: TunnelTraffic }> {
    const { child, lines } = this.#running.get(number)!
    child.stdin.write(`${line}\n`)
    await child.stdin.flush()
    return JSON.parse((await lines.next()).value)
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((number) => this.stopNode(number)))
  }

  async stopNode(number: number): Promise<void> {
    const { child } = this.#running.get(number)!
    this.#running.delete(number)
    child.stdin.end()
    await child.exited
  }

  /** As by `kill -9`. */
  async killNode(number: number): Promise<void> {
    const { child } = this.#running.get(number)!
    this.#running.delete(number)
    child.kill('SIGKILL')
    await child.exited
  }

  async close(): Promise<void> {
    for (const { child } of this.#running.values()) child.kill('SIGKILL')
    this.#rendezvous?.kill('SIGKILL')
    for (const server of this.#servers) server.stop()
    for (const { node, pod, router } of this.nodes) for (const one of [node, pod, router]) one?.remove()
    this.outside.remove()
    this.#links.remove()
    rmSync(this.#directory, { recursive: true, force: true })
  }

  async #add(number: number, place: Place): Promise<void> {
    const node = new Namespace(`node${number}`)
    const pod = new Namespace(`pod${number}`)
    const router = place === 'public' || place === 'ipv6' ? undefined : new Namespace(`router${number}`)
    node.sh('sysctl -qw net.ipv4.ip_forward=1')
    join([node, 'pod0', `10.42.${number}.1/32`], [pod, 'eth0', `10.42.${number}.2/32`])
    node.sh(`ip route add 10.42.${number}.2 dev pod0`)
    pod.sh(`sh -c "ip route add 10.42.${number}.1 dev eth0; ip route add default via 10.42.${number}.1"`)
    this.#connect(number, place, node, router)
    join([this.#links, `l${number}`], [node, 'links', `10.99.0.${number}/24`])
    this.#links.sh(`ip link set l${number} master br0`)
    node.sh('nft add table ip links')
    node.sh('nft add chain ip links c { type filter hook prerouting priority -200 \\; }')
    node.sh('nft add rule ip links c iifname links meta l4proto udp drop')
    this.#servers.push(await pod.enter(() => echo(`pod${number}`, `10.42.${number}.2`, 80)))
    const isRouted = place === 'routed' || place === 'narrow'
    const outer = isRouted
      ? `172.16.${number}.${number + 5}`
      : place === 'ipv6'
        ? undefined
        : `${this.prefix}.${number}`
    this.nodes.push({ number, node, pod, router, outer })
    node.sh(`ip addr add 10.44.0.${number}/32 dev lo`)
    this.#servers.push(await node.enter(() => echo(`node${number}`, `10.44.0.${number}`, 80)))
  }

  /** To the wire that stands for the internet. */
  #connect(number: number, place: Place, node: Namespace, router: Namespace | undefined): void {
    const wire = `w${number}`
    this.outside.sh('sysctl -qw net.ipv4.ip_forward=1')
    if (router !== undefined) {
      this.#connectRouter(number, place, node, router)
    } else if (place === 'ipv6') {
      join([this.outside, wire], [node, 'eth0'])
      node.sh(`ip addr add 2001:db8::${number}/64 dev eth0 nodad`)
    } else {
      join([this.outside, wire], [node, 'eth0', `${this.prefix}.${number}/24`])
      node.sh(`ip route add default via ${this.outsideAddress}`)
    }
    if (place !== 'narrow') this.outside.sh(`ip link set ${wire} master br0`)
  }

  #connectRouter(number: number, place: Place, node: Namespace, router: Namespace): void {
    // All sites behind NAT have the same numbers.
    const isNat = place !== 'routed' && place !== 'narrow'
    const inside = isNat ? '192.168.1' : `172.16.${number}`
    const wire = `w${number}`
    const [own, gateway] =
      place === 'narrow' ? ['198.51.100.2', '198.51.100.1'] : [`${this.prefix}.${number}`, this.outsideAddress]
    join([this.outside, wire], [router, 'out', `${own}/24`])
    if (place === 'narrow') {
      this.outside.sh(`ip addr add ${gateway}/24 dev ${wire}`)
      for (const [namespace, device] of [
        [this.outside, wire],
        [router, 'out'],
      ] as const)
        namespace.sh(`ip link set ${device} mtu 1400`)
    }
    join([router, 'in', `${inside}.254/24`], [node, 'eth0', `${inside}.${number + 5}/24`])
    router.sh('sysctl -qw net.ipv4.ip_forward=1')
    if (isNat) masquerade(router, place === 'renumbering')
    else this.outside.sh(`ip route add ${inside}.0/24 via ${own}`)
    node.sh(`ip route add default via ${inside}.254`)
    if (!isNat) router.sh(`ip route add default via ${gateway}`)
  }

  /** The largest packet on the wire of a node that is `narrow`. */
  setNarrow(number: number, mtu: number): void {
    this.outside.sh(`ip link set w${number} mtu ${mtu}`)
    this.nodes[number - 1]!.router!.sh(`ip link set out mtu ${mtu}`)
  }
}

/** With `changesPorts`, each socket gets an outside port that differs from its own. */
function masquerade(router: Namespace, changesPorts: boolean): void {
  router.sh('nft add table ip nat')
  router.sh('nft add chain ip nat c { type nat hook postrouting priority 100 \\; }')
  if (changesPorts) router.sh('nft add rule ip nat c oifname out meta l4proto udp masquerade to :20000-29999')
  router.sh('nft add rule ip nat c oifname out masquerade')
  // As routers for homes and offices do. One that answers unknown datagrams itself remembers them as its own connections,
  // and gives the port that is punched to nobody else.
  router.sh('nft add chain ip nat input { type filter hook input priority 0 \\; policy drop \\; }')
}

async function* linesOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  let rest = ''
  for await (const chunk of stream) {
    const lines = (rest + Buffer.from(chunk).toString()).split('\n')
    rest = lines.pop()!
    yield* lines
  }
}
