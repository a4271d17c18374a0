import { siteNamePattern, siteNameRule } from '../../api/object/site.ts'
import { voterCounts } from '../../mesh/consensus/members.ts'
import { voterRules } from '../../mesh/consensus/voter-selection.ts'
import { removeMember } from '../../mesh/identity/admission.ts'
import type { LiveKeyring } from '../../mesh/identity/keys/live-keyring.ts'
import { encodeRecord, type Member, stateKeys, type TokenRecord, tokenError } from '../../mesh/identity/member.ts'
import { revokeToken, type TokenOptions } from '../../mesh/identity/token-service.ts'
import { underlayOnly } from '../../mesh/link/underlay-addresses.ts'
import type { Mesh } from '../../mesh/node/index.ts'
import { knownVoters } from '../../mesh/node/known-peers.ts'
import { dhtOf } from '../../mesh/swarm/dht-choice.ts'
import { type AdminHandler, AdminRefusal, handle } from '../framework/admin-rpc.ts'
import type { RunningNode } from '../framework/feature.ts'
import { edgeTokenWarning } from './assignment/edge-token.ts'
import type { OpenCluster } from './cluster.ts'
import type { MemberOptions } from './flags.ts'
import { joinReachWarning } from './own-addresses.ts'
import { removeInTurn } from './removal/vote-handover.ts'
import {
  type AwaitedNode,
  createEdgeTokenCall,
  createSiteTokenCall,
  createTokenCall,
  isTokenId,
  type ListedNode,
  type ListedToken,
  listAwaitedCall,
  listNodesCall,
  listTokensCall,
  type NodeDetails,
  nodeDataCall,
  nodeDetailsCall,
  removalWarningsCall,
  removeNodeCall,
  revokeTokenCall,
  type VotersView,
  votersCall,
} from './rpc.ts'

export interface AdminSources {
  options: MemberOptions
  liveKeyring: LiveKeyring
  mesh: Mesh
  cluster: OpenCluster
}

const maxTtlMs = 366 * 24 * 3600_000
const maxUses = 1000
const idLength = 12

/** Serves `skein token`, `skein pack` and `skein node`. */
export function adminHandlers(sources: AdminSources & { running: RunningNode }): AdminHandler[] {
  const { membership } = sources.cluster
  return [
    handle(createTokenCall, (request) => create(sources, request)),
    handle(createEdgeTokenCall, (request) => create(sources, { ...request, isEdge: true })),
    handle(createSiteTokenCall, async (request) => {
      const nodes = await sources.running.admin.call(nodeDetailsCall)
      return create(sources, { ...request, isEdge: true }, nodes)
    }),
    handle(listTokensCall, () => membership.tokens.map((token) => listedToken(sources, token))),
    handle(revokeTokenCall, async ({ id }) => {
      if (!isTokenId(id)) throw new AdminRefusal("nothing was revoked: give the token's ID from skein token list")
      await assertWritable(sources)
      const token = id.length < 4 ? undefined : await revokeToken(membership, id)
      if (token === undefined) throw new AdminRefusal(`no token ${id}: skein token list shows them`)
      return listedToken(sources, token)
    }),
    handle(listNodesCall, async () => {
      const details = await sources.running.admin.call(nodeDetailsCall)
      return listNodes(sources).map((node) => ({ ...node, ...details?.find(({ name }) => name === node.name) }))
    }),
    handle(listAwaitedCall, () =>
      membership.awaited.map((member): AwaitedNode => ({ ...listed(member), state: 'awaited', addresses: [] })),
    ),
    handle(removeNodeCall, async ({ name, force }) => {
      // A missing warning must not prevent the removal.
      const warnings = await sources.running.admin.call(removalWarningsCall, { name }).catch(() => undefined)
      const pending = await remove(sources, name, force)
      return { name, warnings: pending.length > 0 ? [...(warnings ?? []), ...pending] : warnings }
    }),
    handle(votersCall, ({ wanted }) => voters(sources, wanted)),
  ]
}

/** The voters by name, and whether this node has a link to each. A lost link is detected within seconds. */
export async function voterReachability({
  mesh: { links, consensus, remembered },
  cluster: { membership },
}: Pick<AdminSources, 'mesh' | 'cluster'>) {
  const linked = new Set(links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : [])))
  const voters = knownVoters(links.self, consensus.status.configuration, remembered)
  // A node that does not know the voters yet counts all members.
  const asked = voters.length > 0 ? voters : membership.members.map(({ key }) => key)
  return asked.map((key) => ({
    key,
    name: membership.member(key)?.name ?? key,
    answers: key === links.self || linked.has(key),
  }))
}

/** Throws AdminRefusal without quorum: a write would block, and its outcome would be unknown. */
export async function assertWritable(sources: Pick<AdminSources, 'mesh' | 'cluster'>): Promise<void> {
  const voters = await voterReachability(sources)
  const silent = voters.filter(({ answers }) => !answers).map(({ name }) => name)
  if (silent.length < voters.length / 2) return
  throw new AdminRefusal(
    `nothing was changed: only ${voters.length - silent.length} of ${voters.length} voters are reachable, which is not a quorum; bring ${silent.join(' or ')} back, or see skein recover`,
  )
}

async function create(
  sources: AdminSources,
  { ttlMs, uses, isEdge, site }: TokenOptions,
  nodes?: NodeDetails[],
): Promise<{ token: string; warning?: string }> {
  if (!(ttlMs > 0 && ttlMs <= maxTtlMs))
    throw new AdminRefusal("a token's lifetime must be greater than zero and at most 366 days")
  if (!(Number.isInteger(uses) && uses > 0 && uses <= maxUses))
    throw new AdminRefusal(`a token must allow 1 to ${maxUses} uses`)
  if (site !== undefined && !siteNamePattern.test(site))
    throw new AdminRefusal(`a site's name must have ${siteNameRule}`)
  await assertWritable(sources)
  const { cluster, mesh } = sources
  const token = await cluster.createToken({ ttlMs, uses, isEdge, site })
  const { finding } = mesh
  const reach = dhtOf(finding) === 'none' ? undefined : { ...mesh.swarm.network.facts(), isMapped: finding.isMapped }
  const warnings = [joinReachWarning(cluster.waysToJoin(), reach), isEdge && edgeTokenWarning({ site }, nodes)]
  const warning = warnings.filter(Boolean).join('; ') || undefined
  return { token, warning }
}

function listedToken({ mesh }: AdminSources, token: TokenRecord): ListedToken {
  return {
    id: token.key.slice(0, idLength),
    expires: new Date(token.expiresMs).toISOString(),
    uses: token.uses,
    maxUses: token.maxUses,
    role: token.role ?? 'peer',
    site: token.site,
    fault: tokenError(token, mesh.consensus.clock.nowMs()) ?? '',
  }
}

function listNodes({ mesh: { links, isInside }, cluster: { membership } }: AdminSources): ListedNode[] {
  const linked = new Set(links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : [])))
  const { gone } = membership
  for (const { peer, state, isIdle } of links.status(['edge'])) {
    if (isIdle ? !gone.includes(peer) : state === 'connected') linked.add(peer)
  }
  return membership.nodes.map((member) => ({
    ...listed(member),
    state: member.key === links.self ? 'this node' : linked.has(member.key) ? 'linked' : 'away',
    addresses: underlayOnly(membership.addresses(member.key), isInside).udp,
  }))
}

function listed({ name, role, number, key, joinedMs }: Member): Omit<ListedNode, 'state' | 'addresses'> {
  return { name, role, number, key, joined: new Date(joinedMs).toISOString() }
}

/** Stores the desired number of voters if one is given. The leader then promotes or demotes nodes. */
async function voters(sources: AdminSources, wanted: number | undefined): Promise<VotersView> {
  const { mesh, cluster } = sources
  const { membership } = cluster
  if (wanted !== undefined) {
    if (!voterCounts.some((count) => count === wanted)) {
      throw new AdminRefusal(`${wanted} voters: the number must be 1, 3 or 5; an even number adds no fault tolerance`)
    }
    await assertWritable(sources)
    await membership.change(`${wanted} voters are wanted`, () => {
      const key = stateKeys.voters
      const changes = [{ key, value: encodeRecord({ format: 1, wanted }) }]
      return { changes, preconditions: [{ key, revision: membership.revisionOf(key) }], value: undefined }
    })
  }
  const names = knownVoters(mesh.links.self, mesh.consensus.status.configuration, mesh.remembered).map(
    (key) => membership.member(key)?.name ?? key,
  )
  return {
    wanted: membership.wantedVoters ?? voterRules.wantedVoters,
    members: membership.members.length,
    voters: names.sort(),
  }
}

async function assertHasNoData(running: RunningNode, name: string): Promise<void> {
  const data = await running.admin.call(nodeDataCall, { name })
  if (data === undefined) throw new AdminRefusal('this node is still starting: try again in a moment')
  if (data.length === 0) return
  const more = data.length > 5 ? `, and ${data.length - 5} more` : ''
  throw new AdminRefusal(
    `${name} was not removed, because it has ${data.slice(0, 5).join(', ')}${more}. Drain the node, or use skein volumes promote if it is down; --force gives that data up`,
  )
}

/** Returns warnings. */
async function remove(
  sources: AdminSources & { running: RunningNode },
  name: string,
  isForced = false,
): Promise<string[]> {
  const { mesh, cluster } = sources
  const { membership } = cluster
  const own = membership.member(mesh.links.self)
  if (own?.name === name) {
    throw new AdminRefusal(`${name} is this node: run skein node remove on another node, then skein uninstall here`)
  }
  const unknown = new AdminRefusal(`no node is named ${name}: skein node list shows them`)
  const isKnown = (membership.nodeNamed(name) ?? membership.awaitedNamed(name)) !== undefined
  if (isKnown) await assertWritable(sources)
  const message = `node ${name} is removed`
  const attempt = () => {
    const found = removeMember(membership, name, { keyring: sources.liveKeyring.current, nowMs: mesh.clock.nowMs() })
    if (found.value === undefined) throw unknown
    return found
  }
  // A stolen server must not have to wait for its turn.
  if (isForced || !isKnown) return membership.change(message, attempt).then(() => [])
  const voters = () => knownVoters(mesh.links.self, mesh.consensus.status.configuration, mesh.remembered)
  const onCheck = (listener: () => void) => mesh.consensus.onCheck(listener)
  return removeInTurn({ membership, voters, onCheck }, message, () =>
    assertHasNoData(sources.running, name).then(() => attempt),
  )
}
