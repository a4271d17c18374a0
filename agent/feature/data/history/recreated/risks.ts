import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { namespaces, persistentvolumeclaims } from '../../../../../api/schema/generated/resources.ts'
import { defineRisk, type RiskFindings } from '../../../../framework/warning.ts'
import { isPrunedByDefault } from '../../volumes/light-index.ts'

export const fluxPrunesData = defineRisk(
  {
    code: 'flux-prunes-data',
    summary: 'Flux deletes a PVC, or its namespace, when that object is removed from Git.',
    remedy: 'Annotate the namespace and its PVCs with kustomize.toolkit.fluxcd.io/prune=disabled, or with enabled.',
  },
  (namespace: string) => ({
    subject: namespace,
    text: `Flux deletes data of the namespace ${namespace} when it is removed from Git`,
  }),
)

/** Without the UID of its former PVC, a PV binds to the next PVC of that name. */
export const rebindingAdvice = (volume: string): string =>
  `kubectl patch pv ${volume} -p '{"spec":{"claimRef":{"uid":null}}}', and then create the PVC again`

export const earlierDataKept = defineRisk(
  {
    code: 'pvc-earlier-data-kept',
    isForTenants: true,
    summary: 'A PVC was deleted and created again with another volume. Its earlier data still exists.',
    remedy: 'Get the earlier data back before it leaves the trash. If you do not need it, purge it.',
  },
  (namespace: string, name: string, advice: string) => ({
    object: `${namespace}/${name}`,
    text: `the PVC ${namespace}/${name} was created again with another volume, and its earlier data may still be in ${advice}`,
  }),
)

export const claimDropped = defineRisk(
  {
    code: 'helm-upgrade-deleted-pvc',
    isForTenants: true,
    summary: 'A Helm upgrade or rollback has dropped or renamed a PVC. Its data still exists.',
    remedy: 'Revert the change, and run skein undo for the PVC that then waits. If you do not need the data, purge it.',
  },
  (namespace: string, name: string, release: string, volume: string, revision: number, node?: string) => ({
    object: `${namespace}/${name}`,
    text: `an upgrade of the Helm release ${release} deleted the PVC ${namespace}/${name}, so it runs without the data of volume ${volume}`,
    remedy: `if that was a mistake, revert it, and then run skein undo ${revision}. To get the data as another PVC, run skein volumes undelete ${volume} --pvc ${namespace}/NAME${node ? ` --node ${node}` : ''}. If you do not need it, run skein volumes purge ${volume}`,
  }),
)

/** Admission has not marked these objects, because an earlier release wrote them last. */
export function pruningRisks(view: ClusterView): RiskFindings {
  const exposed = view
    .list(persistentvolumeclaims)
    .filter((claim) => [claim, view.get(namespaces, '', claim.metadata.namespace!)?.object].some(isPrunedByDefault))
  return { risks: [...new Set(exposed.map(({ metadata }) => metadata.namespace!))].map((one) => fluxPrunesData(one)) }
}
