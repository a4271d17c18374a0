import { afterAll, expect, test } from 'bun:test'
import HyperDHT from 'hyperdht'
import { testMembers } from '../../../test/lab/members.ts'
import {
  addSearchStart,
  allowOnlyHosts,
  clearRoutingTable,
  onResponse,
  onTimeout,
  replaceTimers,
  serverSocketOf,
  setRequestTimeout,
} from './dht-rpc.ts'

const host = '127.0.0.1'
const nodes: HyperDHT[] = []
afterAll(() => Promise.all(nodes.map((node) => node.destroy({ force: true }))))

function create(options = {}): HyperDHT {
  nodes.push(new HyperDHT({ host, port: [0, 0], bootstrap: [], ...options }))
  return nodes.at(-1)!
}

const addressOf = (node: HyperDHT) => ({ host, port: serverSocketOf(node).address().port })
const untouched = create()
await untouched.fullyBootstrapped()

testMembers('DHT', () => untouched, {
  _tick: ['number', 'counts periods of 5 s'],
  _tickInterval: ['object', 'is the timer of the ticks'],
  _downHintsSentPerTick: ['number', 'limits the reports of dead nodes in one tick'],
  _pingSome: ['function', 'checks the oldest nodes of the routing table'],
  _check: ['function', 'pings a node and removes it if it is silent'],
  _removeNode: ['function', 'removes a node from the routing table'],
  _filterNode: ['function', 'keeps a node out of searches and of the routing table'],
  _natAdd: ['function', 'records at which address another node sees this one'],
  _resolveBootstrapNodes: ['function', 'yields the nodes at which a search starts'],
  bootstrapNodes: ['object', 'lists the nodes that every search waits for'],
  onrequest: ['function', 'handles a request, and can be overridden'],
  socket: ['object', 'is the socket that sends requests'],
  'nodes.toArray': ['function', 'lists the routing table'],
  'io.serverSocket.bindTwin': ['function', "shows that the node's own port is a socket of mesh/udx"],
  'io.inflight.length': ['number', 'counts the unanswered requests'],
  'io._drainInterval': ['object', 'is the timer of the congestion window'],
  'io._drain': ['function', 'advances the congestion window and rotates the tokens'],
  'io.onmessage': ['function', 'receives every datagram'],
  'io.onresponse': ['function', 'is called for every response'],
  'io.ontimeout': ['function', 'is called for every request without a response'],
  'io.createRequest': ['function', 'creates every request'],
})

test('io._drainInterval = undefined stops dht-rpc from starting that timer', async () => {
  const node = create()
  replaceTimers(node)
  await node.fullyBootstrapped()
  await node.ping(addressOf(untouched))
  expect((node as unknown as { io: { _drainInterval: unknown } }).io._drainInterval).toBeUndefined()
})

test('io.onresponse gets the sender, the round trip and whether the socket is external', async () => {
  const node = create()
  await node.fullyBootstrapped()
  const seen: unknown[] = []
  onResponse(node, ({ from, rtt }, isExternal) => seen.push([from.port, typeof rtt, isExternal]))
  await node.ping(addressOf(untouched))
  expect(seen).toEqual([[addressOf(untouched).port, 'number', false]])
})

test('io.createRequest returns a request whose `timeout` is read, and io.ontimeout gets its `to`', async () => {
  const [node, gone] = [create(), create()]
  await Promise.all([node.fullyBootstrapped(), gone.fullyBootstrapped()])
  const address = addressOf(gone)
  await gone.destroy({ force: true })
  let isRead = false
  const seen: unknown[] = []
  const read = () => {
    isRead = true
    return 1
  }
  setRequestTimeout(node, () => ({ valueOf: read }) as unknown as number)
  onTimeout(node, ({ port }) => seen.push(port))
  await node.ping(address, { retry: false }).catch(() => {})
  expect({ isRead, seen }).toEqual({ isRead: true, seen: [address.port] })
})

test('a search calls _resolveBootstrapNodes, the table calls _filterNode, and its entries have `pinged`', async () => {
  const node = create()
  await node.fullyBootstrapped()
  let starts = 0
  addSearchStart(node, async () => void starts++)
  await node.findPeer(Buffer.alloc(32)).finished()
  expect(starts).toBe(1)
  node.addNode(addressOf(untouched))
  expect((node as unknown as { nodes: { toArray(): unknown } }).nodes.toArray()).toMatchObject([
    { pinged: expect.any(Number) },
  ])
  const filtered: string[] = []
  allowOnlyHosts(node, (other) => filtered.push(other) < 0)
  await node.ping(addressOf(untouched))
  expect(filtered).toContain(host)
  clearRoutingTable(node)
  expect(node.toArray({ limit: 1 })).toEqual([])
})
