import { defineWarning } from '../../../../framework/warning.ts'

export const pvcUnprotected = defineWarning(
  {
    code: 'pvc-unprotected',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary:
      'A PVC of a protected namespace has a local-path volume, because it was created before the namespace was protected, or by release 0.6.0 on a node that could not hold a replicated volume.',
    remedy: 'Run skein protect NAMESPACE, which restarts the pods of the PVC once.',
  },
  (namespace: string, [first, ...others]: string[]) => ({
    subject: namespace,
    object: `${namespace}/${first}`,
    text: `the PVC ${namespace}/${first} has no replica, although its site has a second server${others.length > 0 ? ` (and ${others.length} more)` : ''}`,
    remedy: `run skein protect ${namespace}`,
  }),
)
