import { afterEach, expect, test } from 'bun:test'
import { tmpdir } from 'node:os'
import { forgetMounts, timedMount, volumeMetrics } from './volume-metrics.ts'

const volume = { name: 'data', persistentVolumeClaim: { claimName: 'data' } }
const pod = { metadata: { uid: 'metrics', name: 'db', namespace: 'shop' }, spec: { containers: [], volumes: [volume] } }
afterEach(() => forgetMounts(pod.metadata.uid))

async function samples(mounted: object, pattern: RegExp) {
  await timedMount(pod, volume, async () => ({ path: tmpdir(), ...mounted }))
  return (await volumeMetrics([pod])).filter(({ name }) => pattern.test(name))
}

test('a mounted CSI volume is counted under its driver', async () => {
  const counted = { labels: { plugin_name: 'kubernetes.io/csi:disk.test' }, value: 1 }
  expect(await samples({ csiDriver: 'disk.test' }, /total_volumes/)).toMatchObject([counted, counted])
})

test('a volume with a quota reports that quota', async () => {
  const usage = async () => ({ capacityBytes: 100, usedBytes: 30 })
  expect(await samples({ usage }, /_bytes$/)).toMatchObject([
    { name: 'kubelet_volume_stats_capacity_bytes', value: 100 },
    { name: 'kubelet_volume_stats_available_bytes', value: 70 },
    { name: 'kubelet_volume_stats_used_bytes', value: 30 },
  ])
})

test('a block device that is gone does not fail the scrape', async () => {
  expect(await samples({ isBlock: true, path: '/dev/unplugged' }, /_stats_/)).toEqual([])
})
