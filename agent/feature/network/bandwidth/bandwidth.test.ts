import { expect, test } from 'bun:test'
import type { LinkStatus } from '../../../../mesh/link/links.ts'
import { until } from '../../../../test/lab/until.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../framework/test/peers.ts'
import { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import { CongestionControl } from './congestion.ts'
import { cpuCall, DelayProbe } from './peer-rpc.ts'
import { SitePolicy } from './policy.ts'
import { bandwidthSchema, rateOf } from './settings.ts'
import { rulesOf, withRules } from './shared/rules.ts'

/** s1 is in the office; s2 and s3 are in the shop. */
function nodesWith(data: Record<string, string>, nowMs = Date.now) {
  const settings = bandwidthSchema.read(data)
  return linkedPeers(3, 0).all.map((peers) => {
    const attribution = new TrafficAttribution()
    const siteOf = (peer: string) => (peer === 's1' ? 'office' : 'shop')
    const policy = new SitePolicy({ ...peers, settings: () => settings, siteOf, nowMs })
    attribution.bulk.policy = policy
    return { ...policy.uplinks, bulk: attribution.bulk, tunnels: attribution.tunnels(peers.tunnels, 'images') }
  })
}

test("a transfer between sites arrives whole, and takes a share of the site's rate; one within a site takes none", async () => {
  const [s1, s2, s3] = nodesWith({ download: 'shop 4M' })
  const call = new PeerCall<object, string>('file', 60_000)
  const content = Array.from({ length: 100_000 }, (_, index) => index).join()
  for (const node of [s1, s3]) call.serve(node!.tunnels, async () => content)
  expect(await call.ask(s2!.tunnels, 's3', {})).toBe(content)
  expect([s2!.download.totalBytes, s3!.download.rate]).toEqual([0, 4e6])
  expect(await call.ask(s2!.tunnels, 's1', {})).toBe(content)
  expect([s1!.upload.totalBytes, s2!.download.totalBytes]).toEqual([content.length + 2, content.length + 2])
  await until('the neighbour has halved its rate', async () => s3!.download.rate === 2e6)
  expect(s1!.download.rate).toBe(Number.POSITIVE_INFINITY)
})

test('a server on the internet is paced, and a local one is not', async () => {
  const { bulk } = nodesWith({ upload: '* 1M' })[0]!
  const pieces = (host: string) => Array.fromAsync(bulk.paceFor(host)('upload', [new Uint8Array(200_000)]))
  expect(await pieces('[::1]')).toHaveLength(1)
  expect(await pieces('203.0.113.7')).toHaveLength(2)
})

test("a transfer waits for its site's hours, or until it is aborted", async () => {
  let time = '12:00'
  const hours = '* daily 22:00-06:00 UTC\r\noffice always'
  const [office, shop] = nodesWith({ hours }, () => Date.parse(`2030-01-01T${time}Z`))
  expect([office!.bulk.isInHours, shop!.bulk.isInHours]).toEqual([true, false])
  const waited = shop!.bulk.waitForHours(new AbortController().signal).then(() => time)
  const stop = new AbortController()
  const aborted = shop!.bulk.waitForHours(stop.signal).catch((reason) => reason)
  stop.abort('stopped')
  expect(await aborted).toBe('stopped')
  time = '22:00'
  shop!.bulk.hoursChanged()
  expect(await waited).toBe('22:00')
})

test("changing a site keeps other lines and comments, and a site's own rate wins", () => {
  const data = withRules({ download: '# LTE\n* 1M\nshop 50k', upload: 'shop 30k' }, 'shop', { download: ['none'] })
  expect(data).toEqual({ download: '# LTE\n* 1M\nshop none', upload: 'shop 30k' })
  const { download } = bandwidthSchema.read(data)
  expect([rateOf(download, 'shop'), rateOf(download, 'other')]).toEqual([Number.POSITIVE_INFINITY, 1e6])
  expect(rulesOf(withRules({}, 'shop', { upload: ['1M\nother 2M'] }))).toHaveLength(1)
})

test.each([
  ['shop 2Mbit', '1 Mbit/s is 125k'],
  ['shop 500', 'at least 20k'],
  ['500k', 'a site or *'],
  ['shop 1M\nshop 2M', 'several rates'],
])('the rate %p is refused', (download, message) => {
  expect(() => bandwidthSchema.read({ download })).toThrow(message)
})

/** Ten minutes on a line of 1 MB/s whose queue holds 2 s. */
function simulate(otherDelayMs: number, { everySeconds = 1, firstBytes = Infinity } = {}) {
  const control = new CongestionControl()
  let [queued, total, slowSeconds] = [0, 0, 0]
  for (let second = 0; second < 600; second++) {
    const sent = Math.min(control.rate, second === 0 ? firstBytes : Infinity, 3e6 - queued)
    const delivered = Math.min(1e6, queued + sent)
    queued += sent - delivered
    total += delivered
    if (queued > 250e3) slowSeconds++
    control.sample(Math.min(sent, delivered), (second % everySeconds === 0 ? otherDelayMs : 0) + queued / 1000)
  }
  return { utilization: total / 600e6, slowSeconds }
}

test('without a limit, a transfer uses most of the line and keeps its queue short', () => {
  const { utilization, slowSeconds } = simulate(0)
  expect(utilization).toBeGreaterThan(0.75)
  expect(slowSeconds).toBeLessThan(20)
})

test('a delay of another cause does not starve a transfer', () => {
  expect(simulate(500).utilization).toBeGreaterThan(0.45)
})

test.each([2, 5, 15])('a delay every %d s does not starve a transfer that began slowly', (everySeconds) => {
  expect(simulate(500, { everySeconds, firstBytes: 30e3 }).utilization).toBeGreaterThan(0.4)
})

test('a slowdown ends when the late peer turns out to be short of CPU', async () => {
  const [own, other] = linkedPeers(2, 0).all
  cpuCall.serve(other!.tunnels, async () => true)
  // Against this base, every response is a second late.
  const link = { peer: 's2', state: 'connected', rttMs: -1000 } as LinkStatus
  const [probe, control] = [new DelayProbe(own!.tunnels), new CongestionControl()]
  control.sample(1e6, await probe.measureMs([link]))
  expect(control.rate).toBeLessThan(1e6)
  await until('the delay is unknown', async () => (await probe.measureMs([link])) === undefined)
  control.sample(1e6, await probe.measureMs([link]))
  expect(control.rate).toBe(Number.POSITIVE_INFINITY)
})
