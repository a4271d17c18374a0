import { defineWarning } from '../../../../framework/warning.ts'
import type { Orphan } from '../../volumes/light-index.ts'

export const claimAwaitsUndo = defineWarning(
  {
    code: 'pvc-awaits-undo',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    plural: 'PVCs wait for their earlier data',
    isForTenants: true,
    summary:
      'A stack, GitOps tool or StatefulSet has created a deleted PVC again. Its pods do not start, because the earlier data may still exist.',
    remedy: 'Run skein undo with the revision of the deletion. To start with an empty volume, delete the PVC.',
  },
  (namespace: string, name: string, revision: number) => ({
    object: `${namespace}/${name}`,
    text: `the PVC ${namespace}/${name} was deleted and created again, and waits for its earlier data`,
    remedy: `get the data back with skein undo ${revision}, or start empty with kubectl delete pvc ${name} -n ${namespace}`,
  }),
)

export const claimAwaitsOrphan = defineWarning(
  {
    code: 'pvc-awaits-orphan',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    plural: 'PVCs wait for their earlier data',
    summary:
      'A PVC that the restored backup lacks was created again. Its pods do not start, because a node still has its earlier data.',
    remedy: 'Give the PVC its data with the command in the warning. To start with an empty volume, delete the PVC.',
  },
  (namespace: string, name: string, { kind, node, name: orphan }: Orphan, replicatedClass?: string) => {
    const clone = `skein volumes clone ${namespace}/${name} --from-orphan ${orphan} --to ${name} --node ${node}`
    const command =
      kind === 'folder'
        ? `skein volumes manifest ${orphan} --node ${node} | kubectl create -f - (which reports that the PVC exists)`
        : clone + (replicatedClass ? ` --class ${replicatedClass}` : '')
    return {
      object: `${namespace}/${name}`,
      text: `the PVC ${namespace}/${name} waits, because ${node} has its data from before the cluster was restored`,
      remedy: `get the data back with ${command}, or start empty with kubectl delete pvc ${name} -n ${namespace}`,
    }
  },
)

export const claimGoneInUse = defineWarning(
  {
    code: 'pvc-deleted-in-use',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    plural: 'deleted PVCs are still in use',
    isForTenants: true,
    summary:
      'The finalizer of a deleted PVC was removed, and a pod still uses its volume. The next pod will not get that volume.',
    remedy: 'Run skein undo with the revision of the deletion. If you do not need the data, delete the pod.',
  },
  (namespace: string, name: string, pod: string, recovery: string) => ({
    object: `${namespace}/${name}`,
    text: `the PVC ${namespace}/${name} was deleted, but the pod ${pod} still uses its volume, which the next pod will not get`,
    remedy: `keep the data with ${recovery}, or give it up with kubectl delete pod ${pod} -n ${namespace}`,
  }),
)

export const dataLeftBehind = defineWarning(
  {
    code: 'statefulset-data-left-behind',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    plural: 'renamed StatefulSets run without their earlier data',
    isForTenants: true,
    summary: 'A StatefulSet was replaced by one with another name and the same image, which got new, empty PVCs.',
    remedy: 'Give the StatefulSet its earlier name again. If you do not need the earlier PVC, delete it.',
  },
  (namespace: string, claim: string, former: string, present: string, revert: string) => ({
    object: `${namespace}/${claim}`,
    text: `the StatefulSet ${namespace}/${present} has replaced ${former}, and runs without the data in the PVC ${claim}`,
    remedy: `bring ${former} back with ${revert}, or give the data up with kubectl delete pvc ${claim} -n ${namespace}`,
  }),
)
