import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'

/** A Prometheus that the Prometheus operator manages. */
export interface OperatedPrometheus {
  account: string
  /** The labels by which it selects PrometheusRules and ServiceMonitors. */
  ruleLabels: Record<string, string>
  monitorLabels: Record<string, string>
  /**
   * Jobs that already have a ServiceMonitor in its namespace, under the names that kube-prometheus and its chart use.
   */
  scrapedJobs: string[]
}

type Selector = { matchLabels?: Record<string, string> }

interface Prometheus extends KubernetesObject {
  spec?: { serviceAccountName?: string; ruleSelector?: Selector; serviceMonitorSelector?: Selector }
}

/** The first Prometheus in this namespace. Undefined if there is none or the operator is not installed. */
export async function operatedPrometheus(client: Client, namespace: string): Promise<OperatedPrometheus | undefined> {
  const list = async (resource: string, kind: string): Promise<Prometheus[]> => {
    const ref = { group: 'monitoring.coreos.com', version: 'v1', resource, kind, namespaced: true }
    try {
      return (await client.resource(ref, namespace).list({ resourceVersion: '0' })).items
    } catch (error) {
      if (isReason(error, 'NotFound')) return []
      throw error
    }
  }
  const [found] = await list('prometheuses', 'Prometheus')
  if (found === undefined) return undefined
  const monitors = await list('servicemonitors', 'ServiceMonitor')
  return {
    account: found.spec?.serviceAccountName ?? 'default',
    ruleLabels: found.spec?.ruleSelector?.matchLabels ?? {},
    monitorLabels: found.spec?.serviceMonitorSelector?.matchLabels ?? {},
    scrapedJobs: ['apiserver', 'kubelet'].filter((job) => monitors.some((one) => one.metadata!.name!.endsWith(job))),
  }
}
