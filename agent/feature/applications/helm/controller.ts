import { ApiError } from '../../../../api/object/api-error.ts'
import {
  clusterrolebindings,
  configmaps,
  customresourcedefinitions,
  jobs,
  namespaces,
  pods,
  rolebindings,
  secrets,
  serviceaccounts,
} from '../../../../api/schema/generated/resources.ts'
import { crdNameOf, isBuiltIn } from '../../../control/controller-runtime/built-in-crd.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch, watchMetadata } from '../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../control/object/equal.ts'
import {
  hasFinalizer,
  isDeleting,
  keyFor,
  keyOf,
  nameOf,
  namespaceOf,
  withFinalizer,
  withMetadata,
  withoutFinalizer,
} from '../../../control/object/meta.ts'
import type { KubernetesObject, ResourceRef } from '../../../control/object/types.ts'
import { ChartJobs, chartKeysOf } from './chart-jobs.ts'
import { type Progress, statusOf } from './progress.ts'
import { ChartError } from './request.ts'
import {
  controllerName,
  type HelmChart,
  helmChartConfigs,
  helmCharts,
  isManaged,
  managedByAnnotation,
  stackOfChart,
} from './shared/kind.ts'

const finalizer = 'skein.local/helm-uninstall'
const k3sFinalizer = 'wrangler.cattle.io/on-helm-chart-remove'
/** A quota or policy that refused the Job may have changed by then. */
const retryMs = 60_000

/** The Secrets and ConfigMaps that a HelmChart or HelmChartConfig names. */
function referencesOf({ metadata, spec = {} }: HelmChart): string[] {
  const references = [spec.authSecret, spec.dockerRegistrySecret, spec.repoCAConfigMap, ...(spec.valuesSecrets ?? [])]
  return references.flatMap((one) => (one?.name ? keyFor(metadata.namespace, one.name) : []))
}

/** Runs a Job whenever a HelmChart or its values change. All state is in the API, so any leader can continue. */
export function helmController(context: ControlContext): ControllerDefinition {
  const { informers } = context
  const charts = informers.indexed(helmCharts, 'references', referencesOf)
  const configs = informers.indexed(helmChartConfigs, 'references', referencesOf)
  const all = (): string[] => charts.list().map(keyOf)
  const usersOf = (object: KubernetesObject): string[] => [
    ...chartKeysOf(object),
    ...[charts, configs].flatMap((informer) => informer.byIndex('references', keyOf(object)).map(keyOf)),
  ]
  const created: ResourceRef[] = [jobs, pods, serviceaccounts, rolebindings, clusterrolebindings]
  return {
    name: 'helm-controller',
    watches: [
      watch(helmCharts, (chart) => [keyOf(chart)]),
      watch(helmChartConfigs, (config) => [keyOf(config)]),
      watchMetadata(secrets, usersOf),
      watchMetadata(configmaps, usersOf),
      watchMetadata(customresourcedefinitions, (crd) => (nameOf(crd) === crdNameOf(helmCharts) ? all() : [])),
      watch(namespaces, (namespace) => (isDeleting(namespace) ? all() : [])),
      ...created.map((ref) => watch(ref, chartKeysOf)),
    ],
    async reconcile(key, writer) {
      const chart = charts.get(key)
      const chartJobs = new ChartJobs(context, writer, key)
      if (chart && isActive(context, chart)) return reconcileChart(chart, chartJobs, writer)
      await chartJobs.revoke()
      if (!chart || !hasFinalizer(chart, finalizer)) return undefined
      await chartJobs.deleteJobs()
      if ([chart, ...parentsOf(context, chart)].some((one) => one && isDeleting(one))) await chartJobs.revokeImported()
      await writer.update(helmCharts, withoutFinalizer(chart, finalizer))
      return undefined
    },
  }
}

function parentsOf({ informers }: ControlContext, chart: HelmChart) {
  const crd = informers.of(customresourcedefinitions).get(crdNameOf(helmCharts))
  return [crd, informers.of(namespaces).get(namespaceOf(chart))] as const
}

/** Deleting the CRD deletes all HelmCharts, which must not uninstall every application. A terminating namespace admits no Job. */
function isActive(context: ControlContext, chart: HelmChart): boolean {
  const [crd, namespace] = parentsOf(context, chart)
  if (context.omitsHelmController || !isBuiltIn(crd) || [crd, namespace].some((one) => !one || isDeleting(one)))
    return false
  return isManaged(chart) && (!isDeleting(chart) || (hasFinalizer(chart, finalizer) && !stackOfChart(chart)))
}

async function reconcileChart(chart: HelmChart, chartJobs: ChartJobs, writer: Writer): Promise<number | undefined> {
  if (!hasFinalizer(chart, finalizer) || !chart.metadata.annotations?.[managedByAnnotation]) {
    const annotations = { [managedByAnnotation]: controllerName, ...chart.metadata.annotations }
    const claimed = withoutFinalizer(withMetadata(chart, { annotations }), k3sFinalizer)
    await writer.update(helmCharts, hasFinalizer(claimed, finalizer) ? claimed : withFinalizer(claimed, finalizer))
    return undefined
  }
  // Until then, the garbage collector would delete or orphan a new Job.
  if (isDeleting(chart) && ['foregroundDeletion', 'orphan'].some((name) => hasFinalizer(chart, name))) return undefined
  const progress = await chartJobs.advance(chart).catch(async (error: unknown): Promise<Progress> => {
    const isRefusal = error instanceof ApiError && [400, 403, 413, 422].includes(error.code)
    if (!isRefusal && !(error instanceof ChartError)) throw error
    if (!chartJobs.isRunning) await chartJobs.revoke()
    const { installedInputs } = chart.status ?? {}
    return { phase: 'Failed', message: (error as Error).message, installedInputs, recheckMs: retryMs }
  })
  const status = statusOf(chart, progress)
  if (isDeleting(chart) && progress.phase === 'Deployed') {
    await chartJobs.revokeImported()
    await writer.update(helmCharts, withoutFinalizer(chart, finalizer))
  } else if (!isEquivalent(status, chart.status)) await writer.updateStatus(helmCharts, { ...chart, status })
  return progress.recheckMs
}
