import {
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../../../control/controller-runtime/controller.ts'
import { keyFor, nameOf } from '../../../../control/object/meta.ts'
import { LogShares } from '../site/log-shares.ts'
import { nextContentStep } from './content.ts'
import { contentNameOf, handleOf, isBoundTo, snapshotContents, volumeSnapshots } from './kinds.ts'

export function contentController({ informers }: ControlContext): ControllerDefinition {
  const contents = informers.indexed(snapshotContents, 'volume', (content) => [handleOf(content).volume])
  const volumes = informers.indexed(replicatedVolumes, 'reads-snapshot', ({ spec: { source }, status }) =>
    source?.kind === 'snapshot' && !status.populated && !status.trashedAt ? [source.snapshot] : [],
  )
  const contentsOf = (volume: ReplicatedVolume): string[] => {
    const { source } = volume.spec
    const names = [nameOf(volume), ...(source?.kind === 'snapshot' ? [source.volume] : [])]
    return names.flatMap((name) => contents.byIndex('volume', name).map(nameOf))
  }
  return {
    name: 'volume-snapshot-content-controller',
    watches: [
      watch(snapshotContents, (content) => [nameOf(content)]),
      watch(volumeSnapshots, (snapshot) => [contentNameOf(snapshot)]),
      watch(replicatedVolumes, contentsOf),
      { ...watch(nodes, () => contents.list().map(nameOf)), updated: () => [] },
    ],
    async reconcile(key, writer) {
      const content = contents.get(key)
      if (content?.spec.driver !== volumeDriver) return undefined
      const handle = handleOf(content)
      const { namespace, name = '' } = content.spec.volumeSnapshotRef
      const snapshot = informers.of(volumeSnapshots).get(keyFor(namespace, name))
      const volume = volumes.get(handle.volume)
      const { update, status, snapshots } = nextContentStep({
        content,
        volume,
        isBound: snapshot !== undefined && isBoundTo(content, snapshot),
        isRead: volumes.byIndex('reads-snapshot', handle.snapshot).length > 0,
        hasNode: (node) => informers.of(nodes).get(node) !== undefined,
        logRefusal(one) {
          const site = siteOwnerOf(one)?.site
          return site && new LogShares(site, volumes.list()).refusal(one)
        },
      })
      if (update) await writer.update(snapshotContents, update)
      if (snapshots) await writer.update(replicatedVolumes, { ...volume!, status: { ...volume!.status, snapshots } })
      if (status && !Bun.deepEquals(status, content.status))
        await writer.updateStatus(snapshotContents, { ...content, status })
      return undefined
    },
  }
}
