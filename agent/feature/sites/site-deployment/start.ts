import type { LocalApi } from '../../../../api/local/local-api.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { namespaces, pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, keyFor, nameOf } from '../../../control/object/meta.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { withTypedStatus } from '../../../framework/object-work/status-schema.ts'
import type { Warning } from '../../../framework/warning.ts'
import { type HelmChart, helmCharts } from '../../applications/helm/index.ts'
import { approveClusterObjects, reviewClusterObjects } from './cluster-objects/admin.ts'
import { statusSchema } from './definition.ts'
import { stopProgress } from './rollout.ts'
import { approveCall, type Rollout, reviewCall, rolloutsCall } from './rpc.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'
import { controlNamespace, type SiteStack, siteStacks, stackOf } from './shared/stack.ts'
import { rolloutFailed, stackDrifted, stackStopping } from './warnings.ts'

const stackRollout = (name: string, status?: Partial<Rollout>): Rollout => ({
  ...status,
  kind: siteStacks.kind,
  namespace: '',
  name,
})

/** A deleted SiteStack stays listed while a site has its data. */
function deletedStacks(view: ClusterView): Rollout[] {
  return [...Map.groupBy(view.list(namespaces).filter(boundSiteOf), stackOf)].flatMap(([name, kept]) => {
    if (name === undefined || view.get(siteStacks, '', name)) return []
    const sites = kept.map((one) => stopProgress(boundSiteOf(one)!, nameOf(one), view.list(pods, nameOf(one)) as Pod[]))
    return stackRollout(name, { phase: 'Deleted', message: 'its sites keep their data', sites })
  })
}

/** A stopped site has no HelmChart. The label alone would not do, because a tenant can set it. */
function stoppingStacks(view: ClusterView): Warning[] {
  const waiting = (view.list(helmCharts) as HelmChart[]).flatMap((chart) => {
    const name = stackOf(chart)
    if (name === undefined || chart.metadata.namespace !== controlNamespace(name) || isDeleting(chart)) return []
    const stack = view.get(siteStacks, '', name)?.object as unknown as SiteStack | undefined
    const site = stack?.status?.sites?.find(({ namespace }) => namespace === chart.spec?.targetNamespace)
    return !stack || (site?.phase === 'Stopping' && !stack.spec.paused) ? name : []
  })
  return [...new Set(waiting)].map((name) => stackStopping(name))
}

/** Reports the rollouts from this node's copy of the state. */
export async function start({ localApi }: { localApi: LocalApi }): Promise<Started> {
  const rollouts = (): Rollout[] =>
    (localApi.registry.view().list(siteDeployments, '') as unknown as SiteDeployment[])
      .map((one) => withTypedStatus(one, statusSchema))
      .map(({ metadata: { namespace = '', name = '' }, status }) => ({
        ...status,
        kind: siteDeployments.kind,
        namespace,
        name,
      }))
  const stacks = (): Rollout[] =>
    (localApi.registry.view().list(siteStacks) as unknown as SiteStack[]).map(({ metadata, status }) =>
      stackRollout(metadata.name!, status),
    )
  return {
    admin: [
      handle(rolloutsCall, async () => [...rollouts(), ...stacks(), ...deletedStacks(localApi.registry.view())]),
      handle(reviewCall, async ({ stack }) => reviewClusterObjects(localApi.registry.view(), stack)),
      handle(approveCall, ({ stack, digest }) => approveClusterObjects(localApi, stack, digest)),
    ],
    warnings: () => [
      ...[...rollouts(), ...stacks()].flatMap(({ kind, namespace, name, phase, sites = [] }) => [
        ...(phase === 'Failed' ? [rolloutFailed(kind!, keyFor(namespace, name))] : []),
        ...sites.flatMap((one) => (one.phase === 'Drifted' ? stackDrifted(name, one.site) : [])),
      ]),
      ...stoppingStacks(localApi.registry.view()),
    ],
    metrics: () => [
      ...rollouts().flatMap(({ namespace, name, selectedSites = 0, readySites = 0 }) => [
        gauge('skein_site_deployment_sites', 'Sites that a SiteDeployment selects.', selectedSites, {
          namespace,
          name,
        }),
        gauge('skein_site_deployment_sites_ready', 'Sites in which its current version is ready.', readySites, {
          namespace,
          name,
        }),
      ]),
      ...stacks().flatMap(({ name, selectedSites = 0, readySites = 0 }) => [
        gauge('skein_site_stack_sites', 'Sites that a SiteStack selects.', selectedSites, { name }),
        gauge('skein_site_stack_sites_ready', 'Sites in which its current version is ready.', readySites, { name }),
      ]),
    ],
  }
}
