import type { ClusterRole } from '../../../../api/schema/generated/types/rbac-v1.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'

export const monitoringReadsLogs = defineRisk(
  {
    code: 'monitoring-reads-logs',
    summary:
      "The token of an external Prometheus has the permission nodes/proxy, so it can also read each node's /var/log.",
    remedy: 'When all nodes are upgraded, apply the output of skein monitoring --server URL again.',
  },
  (namespace: string) => ({
    subject: namespace,
    text: `the token of Prometheus in the namespace ${namespace} can also read each node's /var/log`,
    remedy: `when all nodes are upgraded, run skein monitoring --server URL -n ${namespace} | kubectl apply -f -`,
  }),
)

/** Finds the roles that `skein monitoring --server` has printed for release 0.5.0 or earlier. */
export function monitoringRisks(roles: readonly ClusterRole[]): RiskFindings {
  return {
    risks: roles.flatMap(({ metadata, rules }) => {
      const namespace = /^skein-monitoring:([a-z0-9-]+)$/.exec(metadata?.name ?? '')?.[1]
      const readsLogs = rules?.some(({ resources }) => resources?.includes('nodes/proxy'))
      return namespace && readsLogs ? monitoringReadsLogs(namespace) : []
    }),
  }
}
