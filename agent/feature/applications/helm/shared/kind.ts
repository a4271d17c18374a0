import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { PodSecurityContext, SecurityContext } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'

/** definition.ts describes the fields. */
export interface HelmChartConfigSpec {
  valuesContent?: string
  values?: unknown
  valuesSecrets?: { name?: string; keys?: string[]; ignoreUpdates?: boolean }[]
  failurePolicy?: 'retry' | 'reinstall' | 'abort'
  serverSide?: 'auto' | 'true' | 'false'
  forceConflicts?: boolean
}

export interface HelmChartSpec extends HelmChartConfigSpec {
  chart?: string
  chartContent?: string
  repo?: string
  version?: string
  targetNamespace?: string
  createNamespace?: boolean
  set?: Record<string, string | number>
  takeOwnership?: boolean
  driver?: 'secret' | 'configmap'
  timeout?: string
  repoCA?: string
  repoCAConfigMap?: { name?: string }
  authSecret?: { name?: string }
  dockerRegistrySecret?: { name?: string }
  authPassCredentials?: boolean
  insecureSkipTLSVerify?: boolean
  plainHTTP?: boolean
  backOffLimit?: number
  bootstrap?: boolean
  podSecurityContext?: PodSecurityContext
  securityContext?: SecurityContext
  helmVersion?: string
  jobImage?: string
}

export type ChartPhase = 'Installing' | 'Deployed' | 'Uninstalling' | 'Failed'

export interface ChartCondition {
  type: string
  status: string
  reason?: string
  message?: string
}

export interface HelmChartConfig {
  apiVersion?: string
  kind?: string
  metadata: ObjectMeta
  spec?: HelmChartConfigSpec
}

export interface HelmChart extends HelmChartConfig {
  spec?: HelmChartSpec
  status?: { jobName?: string; installedInputs?: string; observedGeneration?: number; conditions?: ChartCondition[] }
}

const api = { group: 'helm.cattle.io', version: 'v1', namespaced: true }
export const helmCharts: ResourceRef<HelmChart> = { ...api, resource: 'helmcharts', kind: 'HelmChart' }
export const helmChartConfigs: ResourceRef<HelmChartConfig> = {
  ...api,
  resource: 'helmchartconfigs',
  kind: 'HelmChartConfig',
}

/** Only HelmCharts in this namespace are installed as cluster-admin. */
export const trustedNamespace = 'kube-system'
/** On a Job, its pods and its inputs: the name of the HelmChart. */
export const chartLabel = 'helmcharts.helm.cattle.io/chart'
/** `true` on nodes that can run those Jobs. */
export const helmNodeLabel = 'skein.local/helm'
/** k3s's controller also claims a HelmChart with this annotation, and ignores those that others have claimed. */
export const managedByAnnotation = 'helmcharts.cattle.io/managed-by'
export const controllerName = 'skein'
/** Followed by the stack's name. */
const stackManager = 'skein-stack/'

export const accountName = (chart: string): string => `helm-${chart}`

export const stackChartAnnotations = (stack: string): Record<string, string> => ({
  [managedByAnnotation]: stackManager + stack,
})

/** The release of a SiteStack's HelmChart is named after the stack, installs no CRDs, and is never uninstalled. */
export function stackOfChart({ metadata }: HelmChart): string | undefined {
  const manager = metadata.annotations?.[managedByAnnotation]
  const stack = manager?.startsWith(stackManager) ? manager.slice(stackManager.length) : ''
  return /^[a-z0-9][a-z0-9-]*$/.test(stack) ? stack : undefined
}

export function isManaged(chart: HelmChart): boolean {
  const { annotations = {} } = chart.metadata
  return (
    !('helmcharts.helm.cattle.io/unmanaged' in annotations) &&
    ((annotations[managedByAnnotation] ?? controllerName) === controllerName || stackOfChart(chart) !== undefined)
  )
}

export const targetNamespaceOf = ({ metadata, spec }: HelmChart): string => spec?.targetNamespace || metadata.namespace!

/** Its reason is a ChartPhase. Undefined unless Skein manages the HelmChart. */
export function readyConditionOf(chart: HelmChart): ChartCondition | undefined {
  const conditions = chart.status?.conditions
  // Earlier releases stored a status of any type.
  if (!isManaged(chart) || !Array.isArray(conditions)) return undefined
  return conditions.find(
    (one) => one?.type === 'Ready' && [one.reason, one.message].every((text) => typeof (text ?? '') === 'string'),
  )
}
