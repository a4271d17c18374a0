/**
 * pgbench with 8 clients on a `copied` volume and on a `local-path` folder of the same node, in alternating rounds of one minute,
 * so that each round includes one copy: scripts/bench copied-pgbench [ROUNDS] [bytes]
 *
 * With `bytes` each node has a loop device as its disk, which counts what is written. That slows both sides, so take the commits
 * from a run without it.
 */
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { basename } from 'node:path'
import { output } from '../lab/command.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { create, logged, sizedClaim } from './copied-volumes.ts'
import { databaseSet, postgresShell } from './databases.ts'
import { hasCopyOf } from './stored-snapshots.ts'

const rounds = Number(process.argv[2] ?? 3)
const countsBytes = process.argv[3] === 'bytes'
const seconds = 60
const cluster = await SiteCluster.open('volp', { nodes: 2, perSite: 2, diskMb: countsBytes ? 12_000 : undefined })
const [primary, neighbour] = [cluster.servers[0]!, cluster.servers[1]!]
const inPod = (name: string, script: string) =>
  primary.kubectl(['exec', `${name}-0`, '--', 'sh', '-c', postgresShell() + script])

async function writtenBytes(): Promise<number> {
  const device = await output(['findmnt', '-no', 'SOURCE', '--target', primary.dataDirectory])
  return (
    Number(
      readFileSync(`/sys/class/block/${basename(device.trim())}/stat`, 'utf8')
        .trim()
        .split(/ +/)[6],
    ) * 512
  )
}

try {
  await cluster.start()
  const totals = { 'local-path': { commits: 0, bytes: 0 }, copied: { commits: 0, bytes: 0 } }
  const script = `${postgresShell()} serve && pgbench -iq -s 10 && psql -qc checkpoint && echo loaded && exec sleep 86400`
  await primary.kubectl(['cordon', neighbour.name])
  for (const name of Object.keys(totals))
    await create(primary, sizedClaim(name, '4Gi', name), databaseSet(name, script))
  for (const name of Object.keys(totals)) await logged(primary, `${name}-0`, /loaded/)
  await primary.kubectl(['uncordon', neighbour.name])
  for (let round = 1; round <= rounds; round++) {
    // The folder's round must not pay for the volume's last copy.
    await inPod('copied', `touch /data/round-${round}`)
    await cluster.until('the copy is current', async () => hasCopyOf(neighbour, `round-${round}`))
    for (const [name, total] of Object.entries(totals)) {
      // The warm-up shifts the round, so that its copy carries most of a minute of writes.
      await inPod(name, 'pgbench -n -c 8 -j 2 -T 10')
      const before = countsBytes ? await writtenBytes() : 0
      const report = await inPod(name, `pgbench -n -c 8 -j 2 -T ${seconds} && psql -qc checkpoint`)
      const commits = Number(/actually processed: (\d+)/.exec(report)![1])
      total.commits += commits
      if (countsBytes) total.bytes += (await writtenBytes()) - before
      console.log(`${name}: ${Math.round(commits / seconds)} commits/s, load ${loadavg()[0]!.toFixed(1)}`)
    }
  }
  const figures = Object.entries(totals).map(([name, { commits, bytes }]) =>
    countsBytes
      ? `${name} kB/commit ${(bytes / commits / 1000).toFixed(1)}`
      : `${name} commits/s ${Math.round(commits / rounds / seconds)}`,
  )
  console.log(`copied-pgbench: ${figures.join(', ')}`)
} finally {
  await cluster.close()
}
