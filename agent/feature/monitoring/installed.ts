import type { Client } from '../../../api/client/client.ts'
import { isReason } from '../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'

/** A Prometheus that its operator runs. */
export interface OperatedPrometheus {
  account: string
  /** What it asks of the rules and the monitors that it takes. */
  ruleLabels: Record<string, string>
  monitorLabels: Record<string, string>
  /** Jobs that have a monitor beside it already, by the names that kube-prometheus and its chart give them. */
  scrapedJobs: string[]
}

type Selector = { matchLabels?: Record<string, string> }

interface Prometheus extends KubernetesObject {
  spec?: { serviceAccountName?: string; ruleSelector?: Selector; serviceMonitorSelector?: Selector }
}

/** The first in this namespace; undefined where there is none, or no operator. */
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
