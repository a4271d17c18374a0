import { defineWarning } from '../../../../framework/warning.ts'

export const outOfServiceTaint = 'node.kubernetes.io/out-of-service'

export const csiVolumesHeld = defineWarning(
  {
    code: 'csi-volumes-held',
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['named-node'],
    asConsequence: 'with-remedy',
    summary: 'Pods cannot leave an unreachable server, because it may still write to their CSI volumes.',
    remedy: 'Start the server. If it is certainly off, give it the taint node.kubernetes.io/out-of-service.',
  },
  (node: string, pvcs: string[], isAutomatic: boolean) => {
    const named = pvcs.length > 3 ? `${pvcs.slice(0, 3).join(', ')} and ${pvcs.length - 3} more` : pvcs.join(', ')
    return {
      subject: node,
      aboutNodes: [node],
      // Only the servers of its site know that.
      isFirstHand: isAutomatic,
      text: `pods cannot leave ${node}, because it may still write to their CSI volumes: ${named}`,
      remedy: `${isAutomatic ? 'wait two minutes for the failover, or ' : ''}if ${node} is certainly off, run kubectl taint node ${node} ${outOfServiceTaint}=nodeshutdown:NoExecute`,
    }
  },
)

export const stillOutOfService = defineWarning(
  {
    code: 'node-out-of-service',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A server is back, but still has the taint that declares it off, so it runs no pods.',
    remedy: 'Remove the taint node.kubernetes.io/out-of-service.',
  },
  (node: string) => ({
    subject: node,
    text: `${node} is ready, but runs no pods because it is marked as out of service`,
    remedy: `run kubectl taint node ${node} ${outOfServiceTaint}-`,
  }),
)
