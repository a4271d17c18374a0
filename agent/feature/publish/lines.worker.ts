/** A node's lines, and its entrance if it is one, in a thread of their own: the Internet's traffic stays off the main loop. */
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { splitPort } from '../../network/address/host-name.ts'
import type { Allowance } from './allowance.ts'
import { Entrance } from './entrance.ts'
import type { Answer } from './line.ts'
import { type Offered, SiteLine } from './site-line.ts'

declare const self: Worker

export interface LinesOrder extends Offered {
  /** Of the cluster's key for publishing. */
  seed: Uint8Array
  /** `host:port` each. */
  entrances: string[]
  /** Where this node is an entrance itself: its address in the mesh. */
  own?: { host: string; allowance: Allowance }
}

export interface LinesReport {
  /** By entrance. */
  answers: Map<string, Answer>
  own?: Pick<Entrance, 'port' | 'led' | 'publishedPorts'>
}

/** The same at each start where it is free, so that nodes find it again while nobody can write it down. */
const preferredPort = 28473

const lines = new Map<string, SiteLine>()
let entrance: Entrance | undefined
let order: LinesOrder
let reported: LinesReport | undefined
let last = Promise.resolve()

self.onmessage = ({ data }: MessageEvent<LinesOrder | 'stop'>) => {
  last = last.then(() => (data === 'stop' ? stop() : obey(data)))
}

async function obey(given: LinesOrder): Promise<void> {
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
    if (to && !lines.has(place)) lines.set(place, new SiteLine(to, keyPair, report))
    lines.get(place)?.offer(order)
  }
  report()
}

function openEntrance({ host, allowance }: NonNullable<LinesOrder['own']>, key: string): Promise<Entrance> {
  const proxyEntry = (port: number) => order.proxyEntries.get(port)
  const open = (port: number) =>
    Entrance.open({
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
  const now: LinesReport = { answers, own }
  if (!Bun.deepEquals(now, reported)) self.postMessage(now)
  reported = now
}

async function stop(): Promise<void> {
  for (const line of lines.values()) line.close()
  const closing = entrance?.close()
  entrance = undefined
  await closing
  self.postMessage('stopped')
}
