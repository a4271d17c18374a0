/** Prometheus' configuration for discovering and scraping the nodes. Pure. */

/** Each node's metrics endpoints, with the job names that the rules and dashboards of kube-prometheus select. */
export const scrapeTargets = [
  { job: 'apiserver', path: '/metrics/apiserver' },
  { job: 'kubelet', path: '/metrics' },
  { job: 'kubelet', path: '/metrics/cadvisor' },
  { job: 'kubelet', path: '/metrics/probes' },
  { job: 'kube-scheduler', path: '/metrics/scheduler' },
  { job: 'kube-controller-manager', path: '/metrics/controller-manager' },
  { job: 'kube-proxy', path: '/metrics/proxy' },
] as const

export type ScrapeTarget = (typeof scrapeTargets)[number]

/** Where a pod finds its ServiceAccount token and the cluster's CA certificate. */
export const podCredentials = '/var/run/secrets/kubernetes.io/serviceaccount'
export const rulesFile = 'skein-rules.yaml'
export const scrapeInterval = '30s'

export interface ScrapeOptions {
  cluster: string
  /** For a Prometheus outside the cluster: the API server through which it reaches all nodes. */
  server?: URL
  /** The folder with `token` and `ca.crt`. */
  credentials: string
  remoteWrite?: URL
}

export interface Relabeling {
  source_labels?: string[]
  regex?: string
  target_label: string
  replacement?: string
}

/** @param nodeLabel the service discovery label that holds the node's name */
export function targetLabels({ job, path }: ScrapeTarget, nodeLabel: string): Relabeling[] {
  const named = (label: string) => ({ source_labels: [nodeLabel], target_label: label })
  const ofKubelet = [named('node'), { target_label: 'metrics_path', replacement: path }]
  return [{ target_label: 'job', replacement: job }, named('instance'), ...(job === 'kubelet' ? ofKubelet : [])]
}

/** Skein labels requests with RBAC verbs, but common alert rules expect HTTP methods. */
export function sampleLabels({ job }: ScrapeTarget): Relabeling[] {
  if (job !== 'apiserver') return []
  return Object.entries({ CREATE: 'POST', UPDATE: 'PUT', DELETECOLLECTION: 'DELETE' }).map(([verb, method]) => ({
    source_labels: ['__name__', 'verb'],
    regex: `apiserver_request_.+;${verb}`,
    target_label: 'verb',
    replacement: method,
  }))
}

/** A whole `prometheus.yml`. */
export function prometheusConfiguration(options: ScrapeOptions) {
  const { cluster, remoteWrite } = options
  const keptLong = { source_labels: ['__name__'], regex: 'skein:.+|ALERTS|up', action: 'keep' }
  return {
    global: { scrape_interval: scrapeInterval, evaluation_interval: scrapeInterval, external_labels: { cluster } },
    rule_files: [rulesFile],
    scrape_configs: scrapeTargets.map((page) => scrapeConfiguration(page, options)),
    ...(remoteWrite && { remote_write: [{ url: remoteWrite.href, write_relabel_configs: [keptLong] }] }),
  }
}

function scrapeConfiguration(page: ScrapeTarget, { server, credentials }: ScrapeOptions) {
  const nodeLabel = '__meta_kubernetes_node_name'
  const access = {
    authorization: { credentials_file: `${credentials}/token` },
    // Every node's certificate has this name, by whichever address it is reached.
    tls_config: { ca_file: `${credentials}/ca.crt`, server_name: 'kubernetes' },
  }
  const throughApi = server && [
    { target_label: '__address__', replacement: `${server.hostname}:${server.port || 443}` },
    { source_labels: [nodeLabel], target_label: '__metrics_path__', replacement: `/api/v1/nodes/$1/proxy${page.path}` },
  ]
  const samples = sampleLabels(page)
  return {
    job_name: `skein-${page.path.split('/')[2] ?? page.job}`,
    scheme: 'https',
    metrics_path: page.path,
    ...access,
    kubernetes_sd_configs: [{ role: 'node', ...(server && { api_server: server.origin, ...access }) }],
    relabel_configs: [...targetLabels(page, nodeLabel), ...(throughApi ?? [])],
    ...(samples.length > 0 && { metric_relabel_configs: samples }),
  }
}
