/** What `skein start --replace` and `skein install --replace` say about the local-path volumes of the dead server. */

import { humanDuration } from '../../../api/codec/printer/text.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { printable } from '../../../mesh/logger/printable.ts'
import { requestedName } from '../../cluster/assignment/requested-assignment.ts'
import type { VolumeSummary } from '../../feature/data/volumes/index.ts'
import { askNode } from '../../framework/command/running-node.ts'
import type { NodeOptions } from '../../node/node-options.ts'

const keepDisk =
  "keep the old server's disk until you have checked the applications' data: only it has the latest writes"

function volumeLine({ name, namespace, pvc, lastBackup }: VolumeSummary, startedMs: number): string {
  const volume = `the local-path volume ${pvc ? `${namespace}/${pvc}` : name}`
  if (!lastBackup) return `${volume} was on the old server, and has no recorded backup`
  const ageMs = startedMs - Date.parse(lastBackup)
  // This server has backed it up already.
  if (ageMs < 0) return `${volume} was restored from a backup: skein health shows which writes it lacks`
  return `${volume} is restored from its backup of ${lastBackup.slice(0, 19)}Z (${humanDuration(ageMs)} old), and lacks all later writes`
}

/** Call it after the node has joined in another's place. `startedMs` is a time before the join. */
export async function warnOfReplacedVolumes(options: NodeOptions, startedMs: number, log: Logger): Promise<void> {
  for (const line of await replacedVolumeWarnings(options.dataDirectory, requestedName(options), startedMs))
    log.warn(line)
}

export async function replacedVolumeWarnings(dataDir: string, node: string, startedMs: number): Promise<string[]> {
  const { volumeOverviewCall } = await import('../../feature/data/volumes/index.ts')
  // The node may not have joined yet, and an edge node does not serve this call.
  const overview = await askNode({ dataDir }, volumeOverviewCall, { node }).catch(() => undefined)
  if (!overview)
    return [
      `the local-path volumes of ${node} are restored from their last backups: see skein volumes list --node ${node} on another server`,
      keepDisk,
    ]
  const lines = overview.summaries
    .filter(({ mode, primary }) => mode === 'local-path' && primary === node)
    .map((volume) => printable(volumeLine(volume, startedMs)))
  return lines.length > 0 ? [...lines, keepDisk] : []
}
