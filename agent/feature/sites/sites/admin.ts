/** What `skein site` does on the node. Reading needs no quorum. */

import type { Client } from '../../../../api/client/client.ts'
import { objectWhen } from '../../../../api/client/object-when.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { siteLabel, siteNamePattern, siteNameRule, siteOf } from '../../../../api/object/site.ts'
import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { replicatedVolumes, siteOwnerOf } from '../../../../api/object/volume-kind.ts'
import { namespaces, nodes as nodesRef } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { installCrds } from '../../../control/controller-runtime/crd-installer.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { namespacesBoundTo } from './bindings.ts'
import { assignmentPatch, storedAssignment } from './node-labels.ts'
import type { SiteDetails } from './rpc.ts'
import type { SiteSettings } from './site-settings.ts'
import { siteCrds } from './state.ts'
import { type SiteSummary, summarize } from './summary.ts'

const merge = { type: 'merge' } as const
const renamedFromAnnotation = 'skein.local/renamed-from'

interface SiteState {
  nodes: Node[]
  stored: Map<string, Site>
  summaries: SiteSummary[]
}

const unless =
  (reason: 'NotFound' | 'AlreadyExists') =>
  (error: unknown): undefined => {
    if (!isReason(error, reason)) throw error
  }

export async function readSites(client: Client, voters: readonly string[], isLocal = true): Promise<SiteState> {
  const options = isLocal ? { resourceVersion: '0' } : {}
  const { items: nodes } = await client.resource(nodesRef).list(options)
  const items = (await client.resource(sites).list(options).catch(unless('NotFound')))?.items ?? []
  return {
    nodes,
    stored: new Map(items.map((site) => [nameOf(site), site])),
    summaries: summarize(nodes, items, voters),
  }
}

const readLatest = (client: Client): Promise<SiteState> => readSites(client, [], false)

export function siteNamed(summaries: readonly SiteSummary[], name: string): SiteSummary {
  const site = summaries.find((one) => one.name === name)
  if (site === undefined) throw new AdminRefusal(`there is no site ${name}: see skein site list`)
  return site
}

export async function showSite(
  client: Client,
  voters: readonly string[],
  name: string,
): Promise<Omit<SiteDetails, 'settings'>> {
  const { summaries, stored } = await readSites(client, voters)
  const { metadata: { labels = {} } = {}, spec: { values = {}, arpTargets = [] } = {} } = stored.get(name) ?? {}
  const { items } = await client.resource(namespaces).list({ resourceVersion: '0' })
  return {
    ...siteNamed(summaries, name),
    namespaces: namespacesBoundTo(name, items),
    labels,
    arpTargets,
    witnesses: arpTargets,
    values,
  }
}

export async function setHome(client: Client, name: string | undefined): Promise<void> {
  const { summaries, stored } = await readLatest(client)
  if (name !== undefined) {
    if (!siteNamed(summaries, name).nodes.some(({ ready }) => ready)) {
      throw new AdminRefusal(`the site ${name} has no ready node, so it cannot hold voters: choose another site`)
    }
    await untilStored(client, name)
    await client.resource(sites).patch(name, { spec: { home: true } }, merge)
  }
  for (const [other, { spec }] of stored) {
    if (other !== name && spec?.home) await client.resource(sites).patch(other, { spec: { home: null } }, merge)
  }
}

export async function markLost(client: Client, name: string): Promise<void> {
  const { phase } = siteNamed((await readLatest(client)).summaries, name)
  if (phase !== 'CutOff' && phase !== 'Lost') {
    throw new AdminRefusal(
      `the site ${name} is not cut off: if it has just failed, try again in a minute. To move the pods of a running site, use kubectl drain on its nodes`,
    )
  }
  await untilStored(client, name)
  await client.resource(sites).patch(name, { spec: { lost: true } }, merge)
}

/**
 * Takes several writes. If it is interrupted, the same call completes it. While the nodes move, both names have the settings, so no
 * node is ever without its maintenance window.
 */
export async function renameSite(client: Client, settings: SiteSettings, from: string, to: string): Promise<void> {
  if (!siteNamePattern.test(to)) throw new AdminRefusal(`the new name must have ${siteNameRule}`)
  const { nodes, summaries, stored } = await readLatest(client)
  const exists = (site: string): boolean => summaries.some(({ name }) => name === site)
  const old = stored.get(from)
  const hasMoved = (node: Node): boolean =>
    Bun.deepMatch({ site: to, namedBy: 'rename', previous: from }, storedAssignment(node) ?? {})
  const isResumed =
    stored.get(to)?.metadata?.annotations?.[renamedFromAnnotation] === from ||
    // A cluster without the CRD has no Site to annotate.
    (old === undefined && nodes.some(hasMoved)) ||
    // Only settings are left of the old name, as after a change of --site.
    (siteNamePattern.test(from) && !exists(from) && exists(to) && settings.of(from).some(({ site }) => site === from))
  const { phase } = siteNamed(summaries, isResumed && !exists(from) ? to : from)
  const moving = nodes.filter((node) => siteOf(node) === from)
  const flagged = moving.filter((node) => storedAssignment(node)?.namedBy === 'flag').map(nameOf)
  if (flagged.length > 0)
    throw new AdminRefusal(`the name ${from} comes from --site: change that setting on ${flagged.join(', ')}`)
  if (phase === 'CutOff' || phase === 'Lost')
    throw new AdminRefusal(`the site ${from} is cut off: rename it when it is reachable again`)
  if (!isResumed && exists(to)) throw new AdminRefusal(`the site ${to} already exists: choose another name`)
  if (moving.length > 0 || old) await assertUnbound(client, from, old?.spec?.protectsNamespaces)
  const api = client.resource(sites)
  if (old !== undefined && !isResumed) {
    const annotations = { ...old.metadata?.annotations, [renamedFromAnnotation]: from }
    await api.create({ metadata: { name: to, labels: old.metadata?.labels, annotations }, spec: old.spec })
  }
  await settings.copy(client, from, to)
  for (const node of moving) {
    const before = storedAssignment(node)
    const namedBy = before?.namedBy === 'label' ? 'label' : 'rename'
    const assignment = { site: to, namedBy, router: before?.router, previous: from } as const
    const { labels, annotations } = assignmentPatch(node, assignment)!.metadata!
    await client.resource(nodesRef).patch(nameOf(node), { metadata: { labels, annotations } }, merge)
  }
  await settings.removeCopied(client, from, to)
  if (old) await api.delete(from).catch(unless('NotFound'))
  if (old || stored.has(to))
    await api.patch(to, { metadata: { annotations: { [renamedFromAnnotation]: null } } }, merge)
}

/** The site's log and the selectors of its pods have the site's name. */
async function assertUnbound(client: Client, site: string, protectsAll = false): Promise<void> {
  const bound = namespacesBoundTo(site, (await client.resource(namespaces).list()).items).join(' ')
  if (bound)
    throw new AdminRefusal(
      `the site ${site} has protected namespaces: run ${protectsAll ? 'skein protect --all --off and ' : ''}kubectl label namespace ${bound} ${siteLabel}-, rename the site, label them with the new name, and restart their pods`,
    )
  const volumes = (await client.resource(replicatedVolumes).list().catch(unless('NotFound')))?.items
  const claim = volumes?.find((volume) => siteOwnerOf(volume)?.site === site)?.spec.claim
  if (claim)
    throw new AdminRefusal(
      `the log of the site ${site} has not returned the volume ${claim.namespace}/${claim.name} yet: check that the site's servers are ready, and try again`,
    )
}

/** Installs the CRD in a cluster that has none yet, and waits until the leader has created the Site. */
export async function untilStored(client: Client, name: string): Promise<void> {
  await installCrds(client, siteCrds)
  if (!(await objectWhen(client.resource(sites), name, () => true)))
    throw new AdminRefusal('the leader has not created the Site yet: try again in a minute')
}
