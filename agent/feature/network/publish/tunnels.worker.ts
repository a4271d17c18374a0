/**
 * Runs a node's tunnel clients and any tunnel server in their own thread, to keep Internet traffic off the main loop.
 */
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { splitPort } from '../../../network/address/host-name.ts'
import type { AllowList } from './allow-list.ts'
import { type Offered, TunnelClient } from './tunnel-client.ts'
import type { OfferResponse } from './tunnel-connection.ts'
import { TunnelServer } from './tunnel-server.ts'

declare const self: Worker

export interface TunnelsCommand extends Offered {
  /** The seed of the cluster's key pair for publishing. */
  seed: Uint8Array
  /** `host:port` each. */
  entrances: string[]
  /** Set if this node runs a tunnel server. `host` is its address in the mesh. */
  own?: { host: string; allowance: AllowList }
}

export interface TunnelsReport {
  /** By the tunnel server's `host:port`. */
  answers: Map<string, OfferResponse>
  own?: Pick<TunnelServer, 'port' | 'led' | 'publishedPorts'>
}

/** A fixed port if it is free, so that nodes find the server after a restart even without quorum to record it. */
const preferredPort = 28473

const lines = new Map<string, TunnelClient>()
let entrance: TunnelServer | undefined
let order: TunnelsCommand
let reported: TunnelsReport | undefined
let last = Promise.resolve()

self.onmessage = ({ data }: MessageEvent<TunnelsCommand | 'stop'>) => {
  last = last.then(() => (data === 'stop' ? stop() : obey(data)))
}

async function obey(given: TunnelsCommand): Promise<void> {
  if (order !== undefined && Buffer.compare(order.seed, given.seed) !== 0) await closeAll()
  order = given
  const keyPair = NoiseSecretStream.keyPair(Buffer.from(order.seed))
  if (order.own) entrance ??= await openEntrance(order.own, keyPair.publicKey.toString('hex'))
  for (const [place, line] of lines) {
    if (order.entrances.includes(place)) continue
    line.close()
    lines.delete(place)
  }
  for (const place of order.entrances) {
    const to = splitPort(place, 0)
    if (to && !lines.has(place)) lines.set(place, new TunnelClient(to, keyPair, report))
    lines.get(place)?.offer(order)
  }
  report()
}

function openEntrance({ host, allowance }: NonNullable<TunnelsCommand['own']>, key: string): Promise<TunnelServer> {
  const proxyEntry = (port: number) => order.proxyEntries.get(port)
  const open = (port: number) =>
    TunnelServer.open({
      listen: { host, port },
      publicHost: '0.0.0.0',
      allowed: [[key, allowance]],
      proxyEntry,
      changed: report,
      log: silentLogger,
    })
  return open(preferredPort).catch(() => open(0))
}

function report(): void {
  const answers = new Map([...lines].map(([place, { answer }]) => [place, answer]))
  const own = entrance && { port: entrance.port, led: entrance.led, publishedPorts: entrance.publishedPorts }
  const now: TunnelsReport = { answers, own }
  if (!Bun.deepEquals(now, reported)) self.postMessage(now)
  reported = now
}

async function closeAll(): Promise<void> {
  for (const line of lines.values()) line.close()
  lines.clear()
  const closing = entrance?.close()
  entrance = undefined
  await closing
}

async function stop(): Promise<void> {
  await closeAll()
  self.postMessage('stopped')
}
