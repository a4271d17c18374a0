// Every use of the private members of dht-rpc, which is HyperDHT's base class. The test beside this file checks them.
import type HyperDHT from 'hyperdht'
import type { Address, Reply, Socket } from 'hyperdht'
import { Backoff } from '../../clock/backoff.ts'
import type { UDXSocket } from '../../udx/socket.ts'

/** The periods of dht-rpc's own timers. */
const tickMs = 5000
const drainMs = 750
/** After this many drains the congestion window is empty and both token secrets have been replaced. */
const maxDrains = 20
/** How often a public node refreshes its routing table: soon after its start, when other nodes may be starting too. */
const maintenance = { firstMs: 60_000, maxMs: 30 * 60_000 }

interface Internals {
  /** Counts periods of 5 s. */
  _tick: number
  _tickInterval: ReturnType<typeof setInterval>
  _downHintsSentPerTick: number
  _pingSome(): void
  _check(node: Address): void
  _removeNode(node: Address): void
  _filterNode(node: Address): boolean
  _natAdd(host: string, port: number): void
  _resolveBootstrapNodes(): AsyncGenerator<Address>
  /** The routing table. `pinged` is the tick in which a node last answered or was checked. */
  nodes: { toArray(): (Address & { pinged: number })[] }
  io: {
    serverSocket: Socket & Pick<UDXSocket, 'twin' | 'bindTwin' | 'receiveFromIpv6'>
    inflight: unknown[]
    _drainInterval: unknown
    _drain(): void
    onmessage(...message: unknown[]): void
    onresponse(response: Reply, isExternal: boolean): void
    ontimeout(request: { to: Reply['from'] }): void
    createRequest(...request: unknown[]): { timeout: number } | null
  }
}

const internalsOf = (node: HyperDHT): Internals => node as unknown as Internals

/** The socket on the node's own port. It exists once the node is bound. */
export function serverSocketOf(node: HyperDHT): Internals['io']['serverSocket'] {
  return internalsOf(node).io.serverSocket
}

/** Reports every response. `isExternal` is true on any socket but the node's main one. */
export function onResponse(node: HyperDHT, listener: Internals['io']['onresponse']): void {
  const { io } = internalsOf(node)
  const { onresponse } = io
  io.onresponse = (response, isExternal) => {
    onresponse(response, isExternal)
    listener(response, isExternal)
  }
}

/** Reports every request that got no response. */
export function onTimeout(node: HyperDHT, listener: (to: Reply['from']) => void): void {
  const { io } = internalsOf(node)
  const { ontimeout } = io
  io.ontimeout = (request) => {
    ontimeout(request)
    listener(request.to)
  }
}

/** Sets the timeout of each attempt of a request. */
export function setRequestTimeout(node: HyperDHT, timeoutMs: () => number): void {
  const { io } = internalsOf(node)
  const { createRequest } = io
  io.createRequest = (...parts) => {
    const request = createRequest.apply(io, parts)
    if (request !== null) request.timeout = timeoutMs()
    return request
  }
}

/** Keeps the other hosts out of searches and of the routing table. */
export function allowOnlyHosts(node: HyperDHT, isAllowed: (host: string) => boolean): void {
  const dht = internalsOf(node)
  const filter = dht._filterNode
  dht._filterNode = (other) => filter(other) && isAllowed(other.host)
}

/** The node never takes these hosts for its own outside address. */
export function ignoreOutsideHosts(node: HyperDHT, isIgnored: (host: string) => boolean): void {
  const dht = internalsOf(node)
  const add = dht._natAdd.bind(dht)
  dht._natAdd = (host, port) => void (isIgnored(host) || add(host, port))
}

/** A search also starts at this node while the routing table has fewer than 20 nodes. The search waits for the promise. */
export function addSearchStart(node: HyperDHT, start: () => Promise<Reply['from'] | undefined>): void {
  const dht = internalsOf(node)
  const resolve = dht._resolveBootstrapNodes.bind(dht)
  dht._resolveBootstrapNodes = async function* () {
    yield* resolve()
    const address = await start()
    if (address !== undefined) yield address
  }
}

export function clearRoutingTable(node: HyperDHT): void {
  const dht = internalsOf(node)
  for (const other of dht.nodes.toArray()) dht._removeNode(other)
}

/** Pings a host's nodes in the routing table, unless they have answered in the last 5 to 10 s, and removes the silent ones. */
export function checkHost(node: HyperDHT, host: string): void {
  const dht = internalsOf(node)
  for (const other of dht.nodes.toArray()) if (other.host === host && other.pinged < dht._tick - 1) dht._check(other)
}

/**
 * Replaces dht-rpc's two interval timers, which wake the process 1.5 times a second for each DHT node and ping the routing
 * table. The counters that they advance catch up when a message is sent or received. Only a public node, whose table
 * others use, still maintains its table. Must be called before the node has bound its sockets.
 */
export function replaceTimers(node: HyperDHT): void {
  const dht = internalsOf(node)
  const { io } = dht
  clearInterval(dht._tickInterval)
  // dht-rpc starts this timer only if the field is null.
  io._drainInterval = undefined
  let ticks = Math.floor(performance.now() / tickMs)
  let drains = Math.floor(performance.now() / drainMs)
  let isDrainDue = false

  const catchUp = () => {
    const nowMs = performance.now()
    const missedTicks = Math.floor(nowMs / tickMs) - ticks
    const missedDrains = Math.floor(nowMs / drainMs) - drains
    ticks += missedTicks
    drains += missedDrains
    dht._tick += missedTicks
    if (missedTicks > 0) dht._downHintsSentPerTick = 0
    for (let count = Math.min(missedDrains, maxDrains); count > 0; count--) io._drain()
  }
  // A request that found the congestion window full is sent only by a drain.
  const drainWhileBusy = () => {
    if (isDrainDue) return
    isDrainDue = true
    setTimeout(() => {
      isDrainDue = false
      catchUp()
      if (io.inflight.length > 0) drainWhileBusy()
    }, drainMs).unref()
  }
  const { onmessage, createRequest } = io
  io.onmessage = (...message) => {
    catchUp()
    onmessage.apply(io, message)
  }
  io.createRequest = (...request) => {
    catchUp()
    drainWhileBusy()
    return createRequest.apply(io, request)
  }

  if (node.firewalled) return
  const backoff = new Backoff(maintenance)
  const maintain = () => {
    if (node.destroyed) return
    catchUp()
    dht._pingSome()
    node.refresh()
    timer = setTimeout(maintain, backoff.nextMs()).unref()
  }
  let timer = setTimeout(maintain, backoff.nextMs()).unref()
  node.once('close', () => clearTimeout(timer))
}
