import type { MetricSample } from '../../../api/server/metrics.ts'
import { counter, gauge } from '../../framework/metrics.ts'
import type { Worker } from '../../worker/worker-options.ts'

export function storageMetrics(worker: Pick<Worker, 'volumeFolders' | 'removedImageCount' | 'trash'>): MetricSample[] {
  const removed = counter('skein_images_removed_total', 'Images removed from this node.', worker.removedImageCount)
  try {
    const folders = worker.volumeFolders()
    const help = 'Folders of local-path volumes: used by a PV, orphaned (no PV refers to them) or missing.'
    const counts = ['used', 'orphaned', 'missing'].map((state) =>
      gauge('skein_volume_folders', help, folders.filter((folder) => folder.state === state).length, { state }),
    )
    const trashed = gauge(
      'skein_volume_trash_volumes',
      'Deleted volumes in the trash of this node.',
      worker.trash.list().length,
    )
    const purged = Object.entries(worker.trash.purgedCounts).map(([reason, count]) =>
      counter(
        'skein_volume_trash_purged_total',
        'Volumes removed from the trash permanently, by reason: expired or command.',
        count,
        { reason },
      ),
    )
    return [removed, ...counts, trashed, ...purged]
  } catch {
    // The disk cannot be read, which `skein status` reports; the other metrics are still wanted.
    return [removed]
  }
}
