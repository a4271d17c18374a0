import type { LocalApi } from '../../../../api/local/local-api.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { withTypedStatus } from '../../../framework/object-work/status-schema.ts'
import { statusSchema } from './definition.ts'
import { type Rollout, rolloutsCall } from './rpc.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'
import { rolloutFailed } from './warnings.ts'

/** Reports the rollouts from this node's copy of the state. */
export async function start({ localApi }: { localApi: LocalApi }): Promise<Started> {
  const rollouts = (): Rollout[] =>
    (localApi.registry.view().list(siteDeployments, '') as unknown as SiteDeployment[])
      .map((one) => withTypedStatus(one, statusSchema))
      .map(({ metadata: { namespace = '', name = '' }, status }) => ({ ...status, namespace, name }))
  return {
    admin: [handle(rolloutsCall, async () => rollouts())],
    warnings: () =>
      rollouts().flatMap(({ namespace, name, phase }) =>
        phase === 'Failed' ? rolloutFailed(`${namespace}/${name}`) : [],
      ),
    metrics: () =>
      rollouts().flatMap(({ namespace, name, selectedSites = 0, readySites = 0 }) => [
        gauge('skein_site_deployment_sites', 'Sites that a SiteDeployment selects.', selectedSites, {
          namespace,
          name,
        }),
        gauge('skein_site_deployment_sites_ready', 'Sites in which its current version is ready.', readySites, {
          namespace,
          name,
        }),
      ]),
  }
}
