import { modeOf, type ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { MetricSample } from '../../../../../api/server/metrics.ts'
import { gauge } from '../../../../framework/metrics.ts'
import type { HolderReport } from '../holder/report.ts'

/** The metrics of this node's images. Only the primary reports on the volume as a whole, so sums count it once. */
export function volumeMetrics(volumes: readonly ReplicatedVolume[], own: readonly HolderReport[]): MetricSample[] {
  const byName = new Map(volumes.map((volume) => [volume.metadata!.name, volume]))
  const counts = [...Map.groupBy(own, ({ role }) => role)].map(([role, { length }]) =>
    gauge('skein_volume_images', 'Images of replicated volumes on this node.', length, { role }),
  )
  const samples = own.flatMap((report) => {
    const volume = byName.get(report.volume)
    // A PVC that was created again has the same labels as its predecessor in the trash.
    return volume && !volume.status.trashedAt ? [...samplesOf(volume, report)] : []
  })
  const unique = new Map(samples.map((sample) => [JSON.stringify([sample.name, sample.labels]), sample]))
  return [...counts, ...[...unique.values()].sort((a, b) => a.name.localeCompare(b.name))]
}

function* samplesOf(volume: ReplicatedVolume, report: HolderReport): Generator<MetricSample> {
  const { namespace, name: persistentvolumeclaim } = volume.spec.claim
  const { usedBytes, capacityBytes, copies = [], transfers = [], diverged = [], mirror } = report
  yield gauge(
    'skein_volume_diverged_versions',
    'Diverged versions of a volume that this node keeps.',
    diverged.length,
    { namespace, persistentvolumeclaim },
  )
  if (report.role !== 'primary') return
  yield gauge('skein_volume_capacity_bytes', 'Size of a replicated volume.', capacityBytes, {
    namespace,
    persistentvolumeclaim,
  })
  if (usedBytes !== undefined)
    yield gauge('skein_volume_used_bytes', 'Used bytes of a replicated volume.', usedBytes, {
      namespace,
      persistentvolumeclaim,
    })
  const complete = copies.filter(({ lagSeconds }) => lagSeconds !== undefined)
  yield gauge('skein_volume_copies', 'Complete asynchronous copies of a volume.', complete.length, {
    namespace,
    persistentvolumeclaim,
  })
  for (const { node: holder, lagSeconds = 0 } of complete)
    yield gauge('skein_volume_copy_lag_seconds', 'The period whose writes a copy lacks.', lagSeconds, {
      namespace,
      persistentvolumeclaim,
      holder,
    })
  for (const { to: holder, sentBytes } of transfers)
    yield gauge('skein_volume_copy_sent_bytes', 'Bytes that the running transfer to a copy has sent.', sentBytes, {
      namespace,
      persistentvolumeclaim,
      holder,
    })
  // A protected volume on a single server has no copy either, and misses no mirror.
  if (modeOf(volume) === 'mirrored' || (volume.spec.prefersMirror && volume.status.copies.length > 0))
    yield gauge(
      'skein_volume_mirror_in_sync',
      'Whether the mirror has every acknowledged write.',
      mirror?.state === 'in-sync' ? 1 : 0,
      { namespace, persistentvolumeclaim },
    )
}
