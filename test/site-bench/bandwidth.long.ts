/**
 * Two nodes of a shop fetch a snapshot, and one uploads it to S3, on a line of 4 Mbit/s whose queue holds a second. Prints the
 * throughput, and the round trip that other traffic sees. test/cluster/shared-images.long.ts has the limit for images.
 */
import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { OutsideHost } from '../outside/outside-host.ts'
import { serveS3 } from '../outside/s3-server.ts'

const line = { roundTripMs: 40, lossPercent: 0, bitsPerSecond: 4e6 }
const snapshotBytes = 6e6

const layout = { nodes: 3, publicMembers: 1, perSite: 2, siteNames: ['shop'], images: [] }

type Sample = Record<'rttMs' | 'atMs' | 'down' | 'up', number>

/** Samples the router's byte counters, and the time that the shop needs to connect to `address`. */
async function sampleUntil(
  cluster: SiteCluster,
  address: string,
  isDone: (sentBytes: number) => boolean,
): Promise<Sample[]> {
  const shop = cluster.servers[1]!
  const connect = `curl -s --noproxy * -o /dev/null -w %{time_connect} ${address}`.split(' ')
  const samples: Sample[] = []
  do {
    const rttMs = 1000 * Number((await shop.host.run(connect)).stdout)
    const [{ stats64 }] = JSON.parse(
      await cluster.siteOf(shop).uplink.output(['ip', '-s', '-j', 'link', 'show', 'wan']),
    )
    samples.push({ rttMs, atMs: performance.now(), down: stats64.rx.bytes, up: stats64.tx.bytes })
    await Bun.sleep(200)
  } while (!isDone(samples.at(-1)!.up - samples[0]!.up))
  return samples
}

/** Returns the bytes per second. */
function report(name: string, samples: Sample[], direction: 'down' | 'up'): number {
  const first = samples[0]!
  const shareOf = (one: Sample) => (one[direction] - first[direction]) / (samples.at(-1)![direction] - first[direction])
  const during = samples.filter((one) => shareOf(one) > 0.15 && shareOf(one) < 0.9)
  const [start, end] = [during[0]!, during.at(-1)!]
  const rate = (1000 * (end[direction] - start[direction])) / (end.atMs - start.atMs)
  const times = during.map(({ rttMs }) => Math.round(rttMs)).sort((a, b) => a - b)
  const [median, p95] = [0.5, 0.95].map((rank) => times[Math.floor(rank * times.length)])
  console.log(`${name}, ${direction}: ${Math.round(rate / 1000)} kB/s; round trip ${median} ms, p95 ${p95} ms`)
  return rate
}

/** Samples the line until the snapshot has left the shop. Returns the bytes per second down and up. */
async function measure(name: string, cluster: SiteCluster, outside: OutsideHost): Promise<number[]> {
  const hub = cluster.servers[0]!
  const sampling = sampleUntil(cluster, `${outside.address}:8333`, (sentBytes) => sentBytes >= 1.05 * snapshotBytes)
  const taken = await hub.skein(['backup', 'take', '--data-dir', hub.dataDirectory], { timeoutMs: 600_000 })
  expect(taken.exitCode).toBe(0)
  return [report(name, await sampling, 'down'), report(name, await sampling, 'up')]
}

test("the nodes of a site together stay within the site's rates", async () => {
  const cluster = await SiteCluster.open('bandwidth', { ...layout, line })
  const outside = await OutsideHost.open(cluster.lab, [])
  try {
    const { url, credentials } = await serveS3(outside)
    await cluster.start()
    const [hub, shop] = cluster.servers as [Server, Server]
    await shop.end('SIGTERM')
    await shop.start(['--snapshots', url, '--snapshots-credentials', outside.write('credentials', credentials)])
    await cluster.untilReady()
    for (let index = 0; index < 20; index++) {
      await Bun.write(outside.path('data'), randomBytes(snapshotBytes / 20))
      await hub.kubectl(['create', 'configmap', `c${index}`, `--from-file=${outside.path('data')}`])
    }
    await hub.ask('bandwidth', 'set', 'shop', '--download', '250k', '--upload', '250k')
    for (const rate of await measure('limit of 250 kB/s', cluster, outside)) expect(rate).toBeLessThan(1.2 * 250e3)
  } finally {
    await outside.close()
    await cluster.close()
  }
}, 1800_000)
