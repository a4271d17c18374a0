/** Real responder processes on one LAN. Each node's kernel serves the addresses, as the Service rules would. n3 is an edge node. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { runProgram } from '../../../../../mesh/program/program.ts'
import { until, untilEqual } from '../../../../../test/lab/until.ts'
import { addressOf } from '../../../../network/address/address.ts'
import { etherTypes } from '../../../../network/ethernet/neighbour-frames.ts'
import { openPacketSocket } from '../../../../network/ethernet/packet-socket.ts'
import { closeDescriptor, receive } from '../../../../network/netlink/libc.ts'
import { tickle } from '../../../../network/nftables/tickle.ts'
import { join, Namespace } from '../../../../network/test/namespace.ts'
import { connectionsIn } from '../handover/connection-pages.ts'
import { forwardingScript } from '../handover/forwarding-rules.ts'
import { abandonedAfterMs, agentStateOf, impairedAfterMs, wishDuring } from './agent-absence.ts'
import { readPageFrame } from './bid-frames.ts'
import { ResponderFiles, type ResponderOrder, type ResponderReport } from './files.ts'
import { ResponderLauncher } from './launcher.ts'

setDefaultTimeout(120_000)

const addresses = ['192.168.9.240', 'fd09::f0']
const api = '192.168.9.200'
const relayed = 'fd09::f1'
const disk = mkdtempSync(`${tmpdir()}/skein-responder-`)
let lan: Namespace
let client: Namespace
const nodes: TestNode[] = []

class TestNode {
  readonly namespace: Namespace
  readonly files: ResponderFiles
  readonly order: ResponderOrder
  readonly server
  launcher: ResponderLauncher
  readonly #sockets: Bun.Socket[] = []
  #timer: Timer | undefined

  constructor(
    readonly name: string,
    n: number,
  ) {
    const isEdge = n === 3
    const namespace = new Namespace(name)
    this.namespace = namespace
    join([namespace, 'eth0', `192.168.9.${n}/24`], [lan, name])
    lan.sh(`ip link set ${name} master switch`)
    namespace.sh(
      `ip addr add fd09::${n}/64 dev eth0 nodad; sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2`,
    )
    for (const address of addresses) namespace.sh(`ip addr add ${address} dev lo`)
    namespace.sh(`nft "table inet tracking { chain c { type filter hook input priority 0; ct state new counter; }; }"`)
    this.server = namespace.enter(() =>
      Bun.listen({
        hostname: '::',
        port: 80,
        socket: {
          open: (socket) => void this.#sockets.push(socket),
          data: (socket) => void socket.write(name),
          error() {},
        },
      }),
    )
    const [link] = JSON.parse(namespace.sh('ip -j link show eth0'))
    const wishes = [...addresses, api, relayed].map((address) => ({
      address,
      weight: 0,
      canServe: true,
      mayStandIn: true,
    }))
    const hops = { nextHops: [`192.168.9.${n}`, `fd09::${n}`], router: '192.168.9.99' }
    this.order = {
      node: name,
      keys: [isEdge ? '00' : '01'],
      commonKey: '00',
      isFallback: isEdge,
      table: 'handover',
      connectionsPath: `${disk}/${name}`,
      wires: [{ index: link.ifindex, name: 'eth0', hardware: link.address.replaceAll(':', ''), wishes, ...hops }],
      relays: [{ address: relayed, protocol: 'tcp', port: 81, to: { host: '127.0.0.1', port: 80 } }],
      apiAddresses: [api],
      agentPid: process.pid,
    }
    this.files = new ResponderFiles(`/run/skein-test-${process.pid}-${name}`)
    this.launcher = this.startAgent()
  }

  startAgent(): ResponderLauncher {
    this.launcher = new ResponderLauncher(this.files, silentLogger)
    const order = () => this.namespace.enter(() => this.launcher.order(structuredClone(this.order)))
    order()
    this.#timer = setInterval(order, 200)
    return this.launcher
  }

  stopAgent(): void {
    clearInterval(this.#timer)
    this.launcher.detach()
  }

  /** The agent takes the running responder for one of another release. */
  async upgradeResponder(): Promise<void> {
    const { pid } = this.launcher.report!
    class NextFiles extends ResponderFiles {
      override get report(): ResponderReport | undefined {
        return { ...super.report!, executable: 0 }
      }
    }
    const next = new ResponderLauncher(new NextFiles(this.files.directory), silentLogger)
    this.namespace.enter(() => next.order(structuredClone(this.order)))
    await until('it is replaced', () => (this.launcher.report?.pid ?? pid) !== pid)
  }

  holds(address: string): boolean {
    return new Map(this.launcher.report?.holders).get(address) === this.name
  }

  setServing(canServe: boolean): void {
    for (const wish of this.order.wires[0]!.wishes) wish.canServe = canServe
  }

  forgetConnections(): void {
    for (const socket of this.#sockets.splice(0)) socket.terminate()
  }

  plug(state: 'up' | 'down'): void {
    lan.sh(`ip link set ${this.name} ${state}`)
  }
}

/** A client with no timeout. `ask` resolves to the answering node's name, or to `closed`. */
async function connect(hostname: string, port = 80) {
  const closed = Promise.withResolvers<string>()
  let answered = (_name: string) => {}
  const socket = await client.enter(() =>
    Bun.connect({
      hostname,
      port,
      socket: { data: (_, data) => answered(`${data}`), close: () => closed.resolve('closed'), error() {} },
    }),
  )
  const ask = () => {
    socket.write('?')
    return Promise.race([closed.promise, new Promise<string>((resolve) => (answered = resolve))])
  }
  return { ask, closed: closed.promise, localPort: socket.localPort, end: () => void socket.end() }
}

async function answerAt(address: string, port = 80): Promise<string> {
  const { ask, end } = await connect(address, port)
  return ask().finally(end)
}

const holdersOf = (all: string[], among = nodes) =>
  all.map((one) =>
    among
      .filter((node) => node.holds(one))
      .map(({ name }) => name)
      .join(),
  )

/** Moves all addresses to one node, and opens a connection to each. */
async function connectTo(holder: TestNode) {
  const all = [...addresses, api, relayed]
  for (const node of nodes) node.setServing(node === holder)
  await untilEqual(
    'one holder',
    async () => holdersOf(all),
    all.map(() => holder.name),
  )
  for (const one of [...addresses, relayed]) await untilEqual('the client knows', () => answerAt(one), holder.name)
  for (const node of nodes) node.setServing(true)
  const connections = await Promise.all([...addresses.map((one) => connect(one)), connect(relayed, 81)])
  expect(await askAll(connections)).toEqual([holder.name])
  return connections
}

const askAll = async (connections: Awaited<ReturnType<typeof connect>>[]) => [
  ...new Set(await Promise.all(connections.map(({ ask }) => ask()))),
]

/** Resolves once another node has been sent these connections. */
async function listed(connections: Awaited<ReturnType<typeof connect>>[]): Promise<void> {
  const sockets = nodes.map(({ namespace, order }) =>
    namespace.enter(() => openPacketSocket(order.wires[0]!.index, etherTypes.bids)),
  )
  const missing = new Set(connections.map(({ localPort }) => localPort))
  const frame = Buffer.alloc(2048)
  await until('the connections are listed', () => {
    for (const fd of sockets)
      while (receive(fd, frame, 0) !== undefined) {
        const page = readPageFrame(frame, Uint8Array.of(0))
        for (const { clientPort } of page ? connectionsIn([page.connections], page.address) : [])
          missing.delete(clientPort)
      }
    return missing.size === 0
  }).finally(() => sockets.forEach(closeDescriptor))
}

beforeAll(async () => {
  lan = new Namespace('lan')
  client = new Namespace('client')
  lan.sh('ip link add switch type bridge; ip link set switch up')
  join([client, 'eth0', '192.168.9.99/24'], [lan, 'client'])
  lan.sh('ip link set client master switch')
  client.sh('ip addr add fd09::99/64 dev eth0 nodad')
  for (const n of [1, 2, 3]) nodes.push(new TestNode(`n${n}`, n))
  await until('all responders run', () => nodes.every(({ launcher }) => launcher.report?.holders.length === 4))
})

afterAll(async () => {
  for (const node of nodes) {
    node.stopAgent()
    await node.launcher.stop()
    node.server.stop(true)
  }
  for (const namespace of [lan, client, ...nodes.map((node) => node.namespace)]) namespace?.remove()
  rmSync(disk, { recursive: true })
})

test('without the agent, only the API address moves; a new responder continues the old one', async () => {
  const holder = nodes[0]!
  const connections = await connectTo(holder)
  holder.stopAgent()
  await until('the API has moved', () => nodes.slice(1).some((node) => node.holds(api)))
  const before = holder.launcher.report!
  holder.startAgent()
  await holder.upgradeResponder()
  expect(holdersOf([...addresses, relayed])).toEqual(['n1', 'n1', 'n1'])
  expect(await askAll(connections)).toEqual(['n1'])
  await until('the new relay listens', () => answerAt(relayed, 81).then(Boolean, () => false))
  for (const { end } of connections) end()
  await until('the old process has exited', () => holder.files.runningPid(before) === undefined)
})

test('a responder that is terminated beside a running agent resets nothing', async () => {
  const holder = nodes[0]!
  const connections = (await connectTo(holder)).slice(0, addresses.length)
  await listed(connections)
  const { pid } = holder.launcher.report!
  holder.setServing(false)
  process.kill(pid, 'SIGTERM')
  await until('it is started again', () => (holder.launcher.report?.pid ?? pid) !== pid)
  for (const one of addresses) await until('the address has moved', async () => (await answerAt(one)) !== 'n1')
  expect(await askAll(connections)).toEqual(['n1'])
  for (const { end } of connections) end()
})

test('connections stay with their node when the address moves on, twice', async () => {
  const first = await connectTo(nodes[0]!)
  await listed(first)
  const second = await connectTo(nodes[1]!)
  const third = await connectTo(nodes[2]!)
  expect(await Promise.all([first, second, third].map(askAll))).toEqual([['n1'], ['n2'], ['n3']])
  for (const { end } of [first, second, third].flat()) end()
})

test("a short loss of the holder's link moves the addresses, and resets nothing", async () => {
  const holder = nodes[2]!
  const connections = await connectTo(holder)
  await listed(connections)
  holder.plug('down')
  const others = nodes.slice(0, 2)
  await until('others have taken over', () => holdersOf([...addresses, relayed], others).every(Boolean))
  const answers = askAll(connections)
  for (const address of addresses) expect(await answerAt(address)).toMatch(/n[12]/)
  holder.plug('up')
  expect(await answers).toEqual(['n3'])
  for (const { end } of connections) end()
})

test('two holders that forward to each other do not pass a packet back and forth', async () => {
  const address = '192.168.9.250'
  const [one, other] = nodes.map(({ order }) => order.wires[0]!)
  const counter = `table ip loop { chain count { type filter hook prerouting priority raw; ip daddr ${address} counter; }; }`
  for (const [index, [own, peer]] of [
    [one!, other!],
    [other!, one!],
  ].entries()) {
    const forwarding = {
      address,
      device: own!.index,
      nextHop: peer!.nextHops[0]!,
      hardware: [peer!.hardware],
      earlier: [],
    }
    const input = `${forwardingScript('loop', [forwarding], false)}\n${counter}`
    await nodes[index]!.namespace.enter(() => runProgram(['nft', '-f', '-'], { input }))
  }
  client.sh(`ip neigh add ${address} lladdr ${one!.hardware.match(/../g)!.join(':')} dev eth0`)
  const [from, to] = ['192.168.9.99', address].map((host) => ({ address: addressOf(host), port: 80 }))
  client.enter(() => tickle([{ from: from!, to: to! }]))
  const received = () =>
    nodes.slice(0, 2).map(({ namespace }) => /packets (\d+)/.exec(namespace.sh('nft list chain ip loop count'))![1])
  await until('it is forwarded', () => received()[1] !== '0')
  for (const { namespace } of nodes.slice(0, 2)) namespace.sh('nft flush chain ip loop unknown')
  expect(received()).toEqual(['1', '1'])
})

test('clients that only wait are reset when the holder is gone, or has shut down', async () => {
  const waiting = await connectTo(nodes[0]!)
  await listed(waiting)
  nodes[0]!.plug('down')
  await Promise.all(waiting.map(({ closed }) => closed))
  nodes[0]!.plug('up')

  // With the traffic policy Local, no other node may have a pod.
  const later = await connectTo(nodes[1]!)
  const others = [nodes[0]!, nodes[2]!]
  for (const node of others) node.setServing(false)
  await until('they have the order', () => others.every(({ files }) => !files.order!.wires[0]!.wishes[0]!.canServe))
  nodes[1]!.stopAgent()
  await nodes[1]!.launcher.stop()
  nodes[1]!.plug('down')
  await Promise.all(later.map(({ closed }) => closed))
  await untilEqual('nobody holds them', async () => holdersOf(addresses, others), ['', ''])
  expect(nodes.flatMap(({ launcher }) => launcher.report?.handoverProblem ?? [])).toEqual([])
})

test('after all nodes have lost power, the clients that only wait are reset', async () => {
  const holder = nodes[2]!
  const cutPower = async (node: TestNode) => {
    node.stopAgent()
    const pid = node.files.runningPid()
    if (pid) process.kill(pid, 'SIGKILL')
    await until('it has exited', () => node.files.runningPid() === undefined)
  }
  const waiting = await connectTo(holder)
  // A new process reads the conntrack table at once, and not after half a minute.
  await holder.upgradeResponder()
  const path = holder.order.connectionsPath
  const isStored = ({ localPort }: (typeof waiting)[number]) =>
    Object.entries<string[]>(JSON.parse(readFileSync(path, 'utf8'))).some(([address, pages]) =>
      connectionsIn(pages, address).some(({ clientPort }) => clientPort === localPort),
    )
  await until('the connections are on disk', () => existsSync(path) && waiting.every(isStored))
  holder.plug('down')
  await Promise.all(nodes.map(cutPower))
  holder.forgetConnections()
  holder.plug('up')
  holder.setServing(false)
  for (const node of [holder, nodes[0]!]) node.startAgent()
  await Promise.all(waiting.map(({ closed }) => closed))
})

test('a long absence of the agent first lowers its rank, and then ends its candidacy', () => {
  const after = (silentMs: number) =>
    wishDuring(agentStateOf(false, silentMs), { address: 'a', weight: 9, canServe: true }, [])
  expect(after(impairedAfterMs - 1)).toEqual({ address: 'a', weight: 9, canServe: true })
  expect(after(impairedAfterMs)).toMatchObject({ weight: 0, isImpaired: true, canServe: true })
  expect(after(abandonedAfterMs).canServe).toBe(false)
})
