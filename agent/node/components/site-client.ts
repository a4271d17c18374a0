import { type ClientFactory, SiteSwitch } from '../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import type { SiteHints } from '../../../api/server/request/server-context.ts'
import type { Started } from '../../framework/feature.ts'
import { PodGates } from '../../framework/state/pod-gates.ts'

interface Gives {
  /** Follows main, or the site's branch while one is open. */
  siteClient: ClientFactory
  siteSwitch: SiteSwitch
  /** For components that route traffic. After a merge it stays on the branch until main's EndpointSlices have the site's pods. */
  routingSwitch: SiteSwitch
  podGates: PodGates
  /** The feature `autonomy` sets them while a branch is open. */
  siteHints: SiteHints
}

/** Clients for components that keep working in a cut-off site. The feature `autonomy` switches them. */
export async function start({ localApi }: { localApi: LocalApi }): Promise<Started<Gives>> {
  const siteSwitch = new SiteSwitch(localApi.client)
  const routingSwitch = new SiteSwitch(localApi.client)
  return {
    gives: { siteClient: siteSwitch.client, siteSwitch, routingSwitch, podGates: new PodGates(), siteHints: {} },
  }
}
