/** Volume metrics: setup duration, counts, and the usage of PVC volumes. */

import type { StatsFs } from 'node:fs'
import { stat, statfs } from 'node:fs/promises'
import { Counter, Histogram, type MetricSample, secondsSince } from '../../../api/resource/metrics.ts'
import type { Pod, Volume } from '../../../api/schema/generated/types/core-v1.ts'
import type { VolumePath } from './driver/volume-path.ts'
import { blockDeviceAt } from './local-device/device-records.ts'
import { isShareMount } from './share-mounts.ts'

type Mounted = Omit<VolumePath, 'readOnly'>

/** The timeout for reading a file system's usage. */
const patienceMs = 2000
/** Each hanging call (e.g. to an unreachable server) blocks a thread of the pool that all file operations share. */
const maxUnanswered = 1

const durations = new Histogram(
  'storage_operation_duration_seconds',
  'Time taken to set up a volume.',
  [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600],
)
const errors = new Counter('storage_operation_errors_total', 'Times that a volume could not be set up.')
/** By pod uid, and by the volume's name. */
const mounts = new Map<string, Map<string, Mounted>>()
let unanswered = 0

/** After the field of the pod: `emptyDir` is `kubernetes.io/empty-dir`. */
function pluginOf(volume: Volume): string {
  const kind = Object.keys(volume).find((key) => key !== 'name') ?? ''
  return `kubernetes.io/${kind === 'configMap' ? 'configmap' : kind.replace(/[A-Z]+/g, '-$&').toLowerCase()}`
}

/** Times a volume's setup; later content updates are not counted. */
export async function timedMount<Path extends Mounted>(pod: Pod, volume: Volume, mount: () => Promise<Path>) {
  const uid = pod.metadata!.uid!
  if (mounts.get(uid)?.has(volume.name)) return await mount()
  const labels = { operation_name: 'volume_mount', volume_plugin: pluginOf(volume) }
  const startMs = performance.now()
  let mounted: Path | undefined
  try {
    mounted = await mount()
    mounts.set(uid, (mounts.get(uid) ?? new Map()).set(volume.name, mounted))
    return mounted
  } finally {
    durations.observe({ ...labels, status: mounted ? 'success' : 'fail-unknown' }, secondsSince(startMs))
    errors.add(labels, mounted ? 0 : 1)
  }
}

/** Called before a pod's volumes are torn down. */
export function forgetMounts(uid: string): void {
  mounts.delete(uid)
}

const statHelp = {
  capacity_bytes: 'Size',
  available_bytes: 'Free bytes',
  used_bytes: 'Used bytes',
  inodes: 'Inodes',
  inodes_free: 'Free inodes',
  inodes_used: 'Used inodes',
}
type VolumeStats = Partial<Record<keyof typeof statHelp, number>>

/** @param pods that have not ended */
export async function volumeMetrics(pods: readonly Pod[]): Promise<MetricSample[]> {
  const counts = new Counter('volume_manager_total_volumes', 'Volumes in the desired and the actual state.')
  const claims = new Map<string, { labels: Record<string, string>; stats: VolumeStats }>()
  for (const { metadata, spec } of pods) {
    const { uid = '', name, namespace = '' } = metadata!
    for (const volume of spec!.volumes ?? []) {
      const mounted = mounts.get(uid)?.get(volume.name)
      const plugin = mounted?.csiDriver ? `kubernetes.io/csi:${mounted.csiDriver}` : pluginOf(volume)
      counts.add({ plugin_name: plugin, state: 'desired_state_of_world' })
      counts.add({ plugin_name: plugin, state: 'actual_state_of_world' }, mounted ? 1 : 0)
      const claim = volume.ephemeral ? `${name}-${volume.name}` : volume.persistentVolumeClaim?.claimName
      if (!claim || !mounted) continue
      const stats = await (mounted.isBlock ? deviceStats(mounted.path) : fileSystemStats(mounted))
      if (stats) claims.set(`${namespace}/${claim}`, { labels: { namespace, persistentvolumeclaim: claim }, stats })
    }
  }
  const gauges = Object.entries(statHelp).flatMap(([suffix, what]) => {
    const [name, help] = [`kubelet_volume_stats_${suffix}`, `${what} of the volume of a PVC.`]
    return [...claims.values()].flatMap(({ labels, stats }) => {
      const value = stats[suffix as keyof VolumeStats]
      return value === undefined ? [] : { name, help, labels, value }
    })
  })
  return [
    ...[...counts.samples(), ...gauges].map((one): MetricSample => ({ ...one, type: 'gauge' })),
    ...durations.samples(),
    ...errors.samples(),
  ]
}

/** Only its size is known. Undefined if the device is gone. */
function deviceStats(path: string): Promise<VolumeStats | undefined> {
  return stat(path)
    .then(({ rdev }) => ({ capacity_bytes: blockDeviceAt(path, rdev).sizeBytes }))
    .catch(() => undefined)
}

async function fileSystemStats(mounted: Mounted): Promise<VolumeStats | undefined> {
  if (isShareMount(mounted.path)) {
    const usage = await mounted.usage?.()
    if (!usage) return undefined
    const { capacityBytes, usedBytes } = usage
    return {
      capacity_bytes: capacityBytes,
      available_bytes: Math.max(0, capacityBytes - usedBytes),
      used_bytes: usedBytes,
    }
  }
  const fs = await fileSystemAt(mounted.path)
  if (!fs) return undefined
  const usage = await mounted.usage?.()
  const capacity = usage?.capacityBytes ?? fs.blocks * fs.bsize
  const free = usage ? Math.max(0, capacity - usage.usedBytes) : fs.bfree * fs.bsize
  return {
    capacity_bytes: capacity,
    available_bytes: Math.min(free, fs.bavail * fs.bsize),
    used_bytes: capacity - free,
    inodes: fs.files,
    inodes_free: fs.ffree,
    inodes_used: fs.files - fs.ffree,
  }
}

/** Undefined when it is gone or does not answer. */
async function fileSystemAt(path: string): Promise<StatsFs | undefined> {
  if (unanswered >= maxUnanswered) return undefined
  const { promise, resolve } = Promise.withResolvers<StatsFs | undefined>()
  const timer = setTimeout(resolve, patienceMs)
  unanswered++
  const answered = (fs?: StatsFs) => {
    unanswered--
    clearTimeout(timer)
    resolve(fs)
  }
  statfs(path).then(answered, () => answered())
  return await promise
}
