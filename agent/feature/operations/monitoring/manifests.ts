/** The Kubernetes objects that configure Prometheus and Grafana for this cluster. Pure. */
import { writeYaml } from '../../../../api/codec/yaml/write.ts'
import { grafanaDashboard, grafanaDashboardNames } from './grafana.ts'
import type { OperatedPrometheus } from './installed.ts'
import rules from './rules.yaml'
import {
  podCredentials,
  prometheusConfiguration,
  type Relabeling,
  rulesFile,
  type ScrapeOptions,
  sampleLabels,
  scrapeInterval,
  scrapeTargets,
  targetLabels,
} from './scrape.ts'

const name = 'skein-monitoring'

export function monitoringObjects(namespace: string, options: ScrapeOptions, operated?: OperatedPrometheus): object[] {
  const metadata = { name, namespace }
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata }
  if (options.server) {
    const annotations = { 'kubernetes.io/service-account.name': name }
    const type = 'kubernetes.io/service-account-token'
    const token = { apiVersion: 'v1', kind: 'Secret', type, metadata: { ...metadata, annotations } }
    return [account, token, ...rights(namespace, name, ['nodes'], 'nodes/metrics')]
  }
  if (operated) {
    const discovered = ['nodes', 'services', 'endpoints', 'pods']
    const granted = rights(namespace, operated.account, discovered, 'nodes/metrics')
    return [...granted, ...forOperator(namespace, operated), boards(namespace)]
  }
  const data = { 'prometheus.yml': writeYaml(prometheusConfiguration(options)), [rulesFile]: writeYaml(rules) }
  const files = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data }
  return [account, ...rights(namespace, name, ['nodes'], 'nodes/metrics'), files, boards(namespace)]
}

/**
 * The RBAC objects. Their names include the namespace, so that a second Prometheus does not replace the first one's.
 */
function rights(namespace: string, account: string, discovered: string[], pages: string): object[] {
  const apiGroup = 'rbac.authorization.k8s.io'
  const apiVersion = `${apiGroup}/v1`
  const metadata = { name: `${name}:${namespace}` }
  const allowed = [
    { apiGroups: [''], resources: discovered, verbs: ['get', 'list', 'watch'] },
    { apiGroups: [''], resources: [pages], verbs: ['get'] },
  ]
  const roleRef = { apiGroup, kind: 'ClusterRole', ...metadata }
  const subjects = [{ kind: 'ServiceAccount', name: account, namespace }]
  return [
    { apiVersion, kind: 'ClusterRole', metadata, rules: allowed },
    { apiVersion, kind: 'ClusterRoleBinding', metadata, roleRef, subjects },
  ]
}

/** The dashboards' ConfigMap, with the label by which the sidecar of Grafana's Helm chart finds it. */
function boards(namespace: string): object {
  const files = grafanaDashboardNames.map((board) => [`skein-${board}.json`, JSON.stringify(grafanaDashboard(board))])
  const metadata = { name: 'skein-boards', namespace, labels: { grafana_dashboard: '1' } }
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: Object.fromEntries(files) }
}

/** The ServiceMonitor and the rules. The monitor selects the kubelet Service that the operator maintains. */
function forOperator(namespace: string, { ruleLabels, monitorLabels, scrapedJobs }: OperatedPrometheus): object[] {
  const apiVersion = 'monitoring.coreos.com/v1'
  const spelled = ({ source_labels: sourceLabels, target_label: targetLabel, ...rest }: Relabeling) => ({
    action: 'replace',
    ...(sourceLabels && { sourceLabels }),
    targetLabel,
    ...rest,
  })
  // The operator gives targets the labels `node` and `namespace`. `honorLabels` keeps the samples' own values.
  const endpoints = scrapeTargets
    .filter(({ job }) => !scrapedJobs.includes(job))
    .map((page) => ({
      port: 'https-metrics',
      scheme: 'https',
      path: page.path,
      interval: scrapeInterval,
      honorLabels: true,
      bearerTokenFile: `${podCredentials}/token`,
      tlsConfig: { caFile: `${podCredentials}/ca.crt`, serverName: 'kubernetes' },
      relabelings: targetLabels(page, 'node').map(spelled),
      metricRelabelings: sampleLabels(page).map(spelled),
    }))
  const selector = { matchLabels: { 'k8s-app': 'kubelet' } }
  const spec = { namespaceSelector: { matchNames: ['kube-system'] }, selector, endpoints }
  return [
    { apiVersion, kind: 'ServiceMonitor', metadata: { name, namespace, labels: monitorLabels }, spec },
    { apiVersion, kind: 'PrometheusRule', metadata: { name, namespace, labels: ruleLabels }, spec: rules },
  ]
}
