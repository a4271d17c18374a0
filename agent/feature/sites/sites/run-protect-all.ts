/** What `skein protect --all` does on the node. The command then protects each namespace as `skein protect` does. */
import type { Client } from '../../../../api/client/client.ts'
import { isEdgeNode } from '../../../../api/object/edge-node.ts'
import { boundSiteOf, declinesProtection, isComposeProject, siteLabel, siteOf } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, nameOf } from '../../../control/object/meta.ts'
import { AdminRefusal, type RequestOf } from '../../../framework/admin-rpc.ts'
import { readSites, siteNamed, untilStored } from './admin.ts'
import { namespacesBoundTo } from './bindings.ts'
import { serverCount } from './check/readiness.ts'
import { composeRemedy } from './check/risks.ts'
import type { AllProtection, protectAllCall } from './protect/rpc.ts'
import { isSystemNamespace } from './site-admission/binding-rules.ts'

const merge = { type: 'merge' } as const

export async function protectAll(
  client: Client,
  { site: wanted, off }: RequestOf<typeof protectAllCall>,
  dryRun: boolean,
): Promise<AllProtection> {
  const { nodes, summaries, stored } = await readSites(client, [], false)
  const marked = [...stored].flatMap(([name, { spec }]) => (spec?.protectsNamespaces ? name : []))
  const before = marked.find((name) => serverCount(name, nodes) > 0)
  if (!off && (wanted ?? before) === undefined) await assertNoneStranded(client, marked)
  const site = off ? undefined : siteNamed(summaries, wanted ?? before ?? onlySite(nodes)).name
  const plan: AllProtection = { site, steps: [], namespaces: [], unprotected: [] }
  if (site !== undefined && serverCount(site, nodes) < 2)
    throw new AdminRefusal(`a replica needs two full peers, and the site ${site} has fewer: add a server`)
  if (site !== undefined && !marked.includes(site)) {
    plan.steps.push(`protect each new namespace in the site ${site}`)
    if (!dryRun) {
      await untilStored(client, site)
      const { spec } = await client.resource(sites).patch(site, { spec: { protectsNamespaces: true } }, merge)
      // The API drops a field that the served CRD lacks.
      if (!spec?.protectsNamespaces) throw new AdminRefusal('the Site kind is being updated: run this command again')
    }
  }
  for (const name of marked.filter((name) => name !== site)) {
    plan.steps.push(`stop protecting new namespaces in the site ${name}`)
    if (!dryRun) await client.resource(sites).patch(name, { spec: { protectsNamespaces: null } }, merge)
  }
  if (site === undefined) return plan
  // Listed after the change, so that no namespace is created between the two unnoticed.
  for (const one of (await client.resource(namespaces).list()).items) {
    const name = nameOf(one)
    if (isDeleting(one) || declinesProtection(one) || isSystemNamespace(name)) continue
    if ((boundSiteOf(one) ?? site) !== site) continue
    if (isComposeProject(one)) plan.unprotected.push(`namespace ${name}: ${composeRemedy(name)}`)
    else plan.namespaces.push(name)
  }
  return plan
}

/** An export names the site of its own cluster. Protecting another site would leave its namespaces without servers. */
async function assertNoneStranded(client: Client, emptySites: readonly string[]): Promise<void> {
  const { items } = await client.resource(namespaces).list()
  const site = emptySites.find((name) => namespacesBoundTo(name, items).length > 0)
  if (site !== undefined)
    throw new AdminRefusal(
      `the namespaces are protected in the site ${site}, which has no servers. If this cluster's servers replace them, run kubectl label node --all --overwrite ${siteLabel}=${site}. Otherwise choose a site with --site`,
    )
}

/** The site of all full peers. An edge node elsewhere, such as a kiosk, leaves no doubt. */
function onlySite(nodes: readonly Node[]): string {
  const servers = nodes.filter((node) => !isEdgeNode(node))
  const [site, ...others] = new Set(servers.flatMap((node) => siteOf(node) ?? []).sort())
  if (site === undefined || servers.some((node) => !siteOf(node)))
    throw new AdminRefusal('a server that has just joined has no site yet: try again in a minute')
  if (others.length > 0)
    throw new AdminRefusal(
      `the servers are in the sites ${[site, ...others].join(', ')}: choose one with --site. If they share a network without multicast, run kubectl label node --all --overwrite ${siteLabel}=${site}`,
    )
  return site
}
