import { defineWarning } from '../../../../framework/warning.ts'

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
