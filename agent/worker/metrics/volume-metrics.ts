/** Volume metrics: setup duration, counts, and the usage of PVC volumes. */
import type { StatsFs } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { Counter, Histogram, type MetricSample, secondsSince } from '../../../api/resource/metrics.ts'
import type { Pod, Volume } from '../../../api/schema/generated/types/core-v1.ts'

interface Mounted {
  path: string
  isBlock?: boolean
  usage?(): Promise<{ capacityBytes: number; usedBytes: number } | undefined>
}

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

const fillings: [name: string, help: string, read: (fs: StatsFs) => number][] = [
  ['capacity_bytes', 'Size', (fs) => fs.blocks * fs.bsize],
  ['available_bytes', 'Free bytes', (fs) => fs.bavail * fs.bsize],
  ['used_bytes', 'Used bytes', (fs) => (fs.blocks - fs.bfree) * fs.bsize],
  ['inodes', 'Inodes', (fs) => fs.files],
  ['inodes_free', 'Free inodes', (fs) => fs.ffree],
  ['inodes_used', 'Used inodes', (fs) => fs.files - fs.ffree],
]

/** @param pods that have not ended */
export async function volumeMetrics(pods: readonly Pod[]): Promise<MetricSample[]> {
  const counts = new Counter('volume_manager_total_volumes', 'Volumes in the desired and the actual state.')
  const claims = new Map<string, { labels: Record<string, string>; fs: StatsFs }>()
  for (const { metadata, spec } of pods) {
    const { uid = '', name, namespace = '' } = metadata!
    for (const volume of spec!.volumes ?? []) {
      const mounted = mounts.get(uid)?.get(volume.name)
      counts.add({ plugin_name: pluginOf(volume), state: 'desired_state_of_world' })
      counts.add({ plugin_name: pluginOf(volume), state: 'actual_state_of_world' }, mounted ? 1 : 0)
      const claim = volume.ephemeral ? `${name}-${volume.name}` : volume.persistentVolumeClaim?.claimName
      if (!claim || !mounted || mounted.isBlock) continue
      const fs = await spaceOf(mounted)
      if (fs) claims.set(`${namespace}/${claim}`, { labels: { namespace, persistentvolumeclaim: claim }, fs })
    }
  }
  const gauges = fillings.flatMap(([suffix, what, read]) => {
    const [name, help] = [`kubelet_volume_stats_${suffix}`, `${what} of the file system that holds a PVC.`]
    return Array.from(claims.values(), ({ labels, fs }) => ({ name, help, labels, value: read(fs) }))
  })
  return [
    ...[...counts.samples(), ...gauges].map((one): MetricSample => ({ ...one, type: 'gauge' })),
    ...durations.samples(),
    ...errors.samples(),
  ]
}

async function spaceOf(mounted: Mounted): Promise<StatsFs | undefined> {
  const fs = await fileSystemAt(mounted.path)
  const usage = fs && (await mounted.usage?.())
  if (!fs || !usage) return fs
  const bfree = Math.max(0, usage.capacityBytes - usage.usedBytes)
  return Object.assign(fs, {
    bsize: 1,
    blocks: usage.capacityBytes,
    bfree,
    bavail: Math.min(bfree, fs.bavail * fs.bsize),
  })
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
