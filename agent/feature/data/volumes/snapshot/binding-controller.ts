import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  deployments,
  persistentvolumeclaims,
  persistentvolumes,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Deployment, StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../../../control/controller-runtime/controller.ts'
import { isDeleting, keyFor, keyOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { nextBindingStep } from './binding.ts'
import { contentNameOf, snapshotClasses, snapshotContents, type VolumeSnapshot, volumeSnapshots } from './kinds.ts'

type Workload = Deployment | StatefulSet
const workloads: ResourceRef<Workload>[] = [deployments, statefulsets]

function isSnapshotController({ spec, status }: Workload): boolean {
  const containers = status?.readyReplicas ? (spec?.template.spec?.containers ?? []) : []
  return containers.some(({ image }) => image?.includes('snapshot-controller'))
}

const sourceOf = (snapshot: VolumeSnapshot): string =>
  keyFor(namespaceOf(snapshot), snapshot.spec.source.persistentVolumeClaimName ?? '')

function awaitedBy(claim: PersistentVolumeClaim): string[] {
  const { dataSource, volumeName } = claim.spec ?? {}
  const isWaiting = dataSource?.kind === volumeSnapshots.kind && !volumeName && !isDeleting(claim)
  return isWaiting ? [keyFor(namespaceOf(claim), dataSource.name)] : []
}

/**
 * Does nothing while Kubernetes' snapshot controller runs in kube-system. Other namespaces do not count, because a tenant
 * could then stop all snapshots. A controller that runs there writes the same objects under the same names.
 */
export function bindingController({ informers }: ControlContext): ControllerDefinition {
  const snapshots = informers.indexed(volumeSnapshots, 'source', (one) => [sourceOf(one), contentNameOf(one)])
  const claims = informers.indexed(persistentvolumeclaims, 'awaited-snapshot', awaitedBy)
  const all = () => snapshots.list().map(keyOf)
  const using = (key: string) => snapshots.byIndex('source', key).map(keyOf)
  const volumeOf = (snapshot: VolumeSnapshot): PersistentVolume | undefined => {
    const claim = claims.get(sourceOf(snapshot))
    const volume = informers.of(persistentvolumes).get(claim?.spec?.volumeName ?? '')
    return claim && volume?.spec?.claimRef?.uid === uidOf(claim) ? volume : undefined
  }
  return {
    name: 'volume-snapshot-controller',
    watches: [
      watch(volumeSnapshots, (snapshot) => [keyOf(snapshot)]),
      watch(snapshotContents, (content) => using(keyOf(content))),
      watch(snapshotClasses, all),
      watch(persistentvolumeclaims, (claim) => [...using(keyOf(claim)), ...awaitedBy(claim)]),
      watch(persistentvolumes, ({ spec }) => using(keyFor(spec?.claimRef?.namespace, spec?.claimRef?.name ?? ''))),
      ...workloads.map((ref) => watch(ref, (workload) => (isSnapshotController(workload) ? all() : []))),
    ],
    async reconcile(key, writer) {
      const snapshot = snapshots.get(key)
      if (!snapshot || workloads.some((ref) => informers.of(ref).list('kube-system').some(isSnapshotController)))
        return undefined
      const { update, status, createContent, updateContent, deleteContent } = nextBindingStep({
        snapshot,
        content: informers.of(snapshotContents).get(contentNameOf(snapshot)),
        volume: volumeOf(snapshot),
        classes: informers.of(snapshotClasses).list(),
        isAwaited: claims.byIndex('awaited-snapshot', key).length > 0,
      })
      if (update) await writer.update(volumeSnapshots, update)
      if (createContent) await writer.create(snapshotContents, createContent)
      if (updateContent) await writer.update(snapshotContents, updateContent)
      if (deleteContent) await writer.delete(snapshotContents, deleteContent)
      if (!status || Bun.deepEquals(status, snapshot.status)) return undefined
      // Two controllers would otherwise replace each other's wording for ever.
      if (status.error && snapshot.status?.error?.time) return undefined
      await writer.updateStatus(volumeSnapshots, { ...snapshot, status })
      if (status.error?.message) writer.event(snapshot, 'Warning', 'SnapshotFailed', status.error.message)
      return undefined
    },
  }
}
