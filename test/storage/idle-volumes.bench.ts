/** What 20 mounted but idle `copied` volumes cost between two sites: scripts/bench idle-volumes [MINUTES] */
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { readUplinkMeter, resetUplinkMeter } from '../lab/sites/uplink-meter.ts'
import { create, logged, sizedClaim, storageClass, volumesOf } from './copied-volumes.ts'
import { newestVersionsOn } from './stored-snapshots.ts'

const minutes = Number(process.argv[2] ?? 60)
const names = Array.from({ length: 20 }, (_, index) => `v${index}`)
const cluster = await SiteCluster.open('voli', { nodes: 2 })
const first = cluster.servers[0]!
const { uplink } = cluster.sites[0]!

/** Of an agent and the programs that it has run. */
const cpuSeconds = (pid: number | undefined) =>
  readFileSync(`/proc/${pid}/stat`, 'utf8')
    .split(' ')
    .slice(13, 17)
    .reduce((sum, ticks) => sum + Number(ticks) / 100, 0)

const newestVersions = async () => (await Promise.all(cluster.servers.map(newestVersionsOn))).flat()

async function observe() {
  return {
    revision: Number(JSON.parse(await first.kubectl(['get', '--raw', '/api/v1/namespaces'])).metadata.resourceVersion),
    volumes: (await volumesOf(first)).map(({ metadata }) => `${metadata!.name}@${metadata!.resourceVersion}`),
    versions: await newestVersions(),
    cpuSeconds: cluster.servers.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0),
    traffic: await first.ask('network', '--traffic'),
  }
}

try {
  await cluster.start()
  await create(first, storageClass('off-site', { copies: '2' }))
  for (const name of names) {
    const script = 'date >/data/file; echo written; while sleep 60; do cat /data/file; done'
    await create(
      first,
      sizedClaim(name, '16Mi', 'off-site'),
      scriptPod(name, script, { mounts: [{ name, mountPath: '/data' }], volumes: [claimed(name)] }),
    )
  }
  for (const name of names) await logged(first, name, /written/, 600_000)
  await cluster.until('all volumes are copied', async () => {
    return (await newestVersions()).length === 2 * names.length
  })
  await Bun.sleep(70_000)
  // Events expire after an hour, which would count as writes.
  await first.kubectl(['delete', '--raw', '/api/v1/namespaces/default/events'])
  const before = await observe()
  console.log(before.traffic)
  await resetUplinkMeter(uplink)
  await Bun.sleep(minutes * 60_000)
  const { bytes } = await readUplinkMeter(uplink)
  const after = await observe()
  console.log(after.traffic)
  const changed = (key: 'volumes' | 'versions') => after[key].filter((one) => !before[key].includes(one)).length
  const figures = [
    `minutes ${minutes}`,
    `new versions ${changed('versions')}`,
    `changed Volumes ${changed('volumes')}`,
    `revisions ${after.revision - before.revision}`,
    `uplink kB ${Math.round(bytes / 1000)}`,
    `CPU seconds ${(after.cpuSeconds - before.cpuSeconds).toFixed(1)}`,
    `load ${loadavg()[2]!.toFixed(1)}`,
  ]
  console.log(`idle-volumes: ${figures.join(', ')}`)
} finally {
  await cluster.close()
}
