/** The present state of each published address, from what this node has observed. It opens no connection. Pure. */

import { isMuted } from '../../../../api/object/health/alerts-opt-out.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { siteOf } from '../../../../api/object/site.ts'
import type { ObjectMeta } from '../../../../api/schema/generated/types/meta-v1.ts'
import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { statusAddresses } from '../../../network/ownership/claims.ts'
import { proxyStateOf, runsProxy } from '../../../network/ownership/ingress-state.ts'
import { reportOf } from '../../../network/ownership/node-report.ts'
import type { Announcement, Publications } from '../../../network/ownership/publications.ts'
import { serviceSiteOf } from '../../../network/ownership/service-site.ts'
import { isServedByNodes } from '../../../network/services/service-frontends.ts'
import { type BackendFacts, backendJudge, lacksPorts, namedServices, type Verdict } from './backends.ts'
import type { AddressReason, AddressState } from './shared/address-state.ts'

export interface AddressFacts
  extends BackendFacts,
    Pick<NetworkAccess, 'nodes' | 'namespace' | 'isProxyServing' | 'areRulesCurrent'> {
  nodeName: string
  publications: Pick<Publications, 'announcements' | 'routes'>
  /** The keys of the Services of type LoadBalancer. */
  loadBalancers: ReadonlySet<string>
}

export interface Judged extends Omit<AddressState, 'sinceMs'> {
  createdMs?: number
}

/** Who answers at an address. */
interface Front extends Omit<Announcement, 'services'> {
  isOfNode?: boolean
  /** The port of the ingress proxy, if the address leads there. */
  proxyPort?: number
}

/** Further addresses are not observed. */
export const maxAddresses = 2000

export function judgeAddresses(facts: AddressFacts): Judged[] {
  const { nodeName: observer, publications } = facts
  const node = facts.nodes().find(({ metadata }) => metadata?.name === observer) ?? {}
  const [site, ownAddresses] = [siteOf(node), reportOf(node).addresses]
  const judgeBackends = backendJudge(facts)
  const fronts = new Map<string, Front[]>()
  for (const one of publications.announcements) for (const key of one.services) fronts.getOrInsert(key, []).push(one)
  const atNode = (address?: string): Front[] =>
    address ? [{ address, state: 'held', holder: observer, isOfNode: true }] : []
  const judge = (kind: string, object: KubernetesObject, front: Front, backends: Verdict, host?: string): Judged[] => {
    const { namespace = '', name = '', creationTimestamp, deletionTimestamp } = (object.metadata ?? {}) as ObjectMeta
    if (deletionTimestamp) return []
    const { address, holder, isOfNode } = front
    const owner = kind === 'API' ? 'api' : `${namespace}/${kind.toLowerCase()}/${name}`
    const id = [owner, host, !isOfNode && address].filter(Boolean).join(' ')
    const verdict = combine(front, backends, facts)
    const muted = isMuted(object, facts.namespace(namespace)) || backends.isMuted || undefined
    const createdMs = Date.parse(creationTimestamp ?? '') || undefined
    return [{ id, kind, namespace, name, host, address, site, holder, observer, ...verdict, isMuted: muted, createdMs }]
  }
  const ofApi = publications.announcements.flatMap((front) =>
    front.services.length === 0 ? judge('API', {}, front, { state: 'serving' }) : [],
  )
  const ofServices = [...facts.loadBalancers].flatMap((key) => {
    const service = facts.service(key)
    if (!service || isServedByNodes(service) || (serviceSiteOf(service, facts.namespace) ?? site) !== site) return []
    const own = fronts.get(key) ?? atNode(statusAddresses(service).find((address) => ownAddresses.includes(address)))
    return own.flatMap((front) => judge('Service', service, front, judgeBackends([key])))
  })
  const whyUnrouted = (ingress: Ingress, host: string | undefined): AddressReason | undefined => {
    if (lacksPorts(ingress, host, facts)) return 'no-port'
    if (!host || judgeBackends(namedServices(ingress, host)).state !== 'serving') return undefined
    // While the host's owner serves, its clients notice nothing.
    const routed = publications.routes.flatMap((one) => (one.host === host ? one.backends : []))
    return routed.length > 0 && judgeBackends(routed).state === 'idle' ? 'host-taken' : undefined
  }
  const ofRoutes = publications.routes.flatMap(({ object, host, port, poolService, backends }) => {
    const own = poolService ? (fronts.get(poolService) ?? []) : atNode(runsProxy(node) ? ownAddresses[0] : undefined)
    const reason = object.kind === 'Ingress' && backends.length === 0 && whyUnrouted(object as Ingress, host)
    const ofBackends: Verdict = reason ? { state: 'down', reason } : judgeBackends(backends)
    const verdict =
      (ofBackends.state === 'serving' && poolService && closedAtPool(poolService, port, facts)) || ofBackends
    return own.flatMap((front) => judge(object.kind!, object, { ...front, proxyPort: port }, verdict, host))
  })
  return [...ofApi, ...ofServices, ...ofRoutes].slice(0, maxAddresses)
}

/** A port that another program has on any node is taken out of the pool's Service, and so is closed at every holder. */
function closedAtPool(poolService: string, port: number, facts: AddressFacts): Verdict | undefined {
  if (facts.service(poolService)?.spec?.ports?.some((one) => one.port === port) !== false) return undefined
  const blocked = facts.nodes().filter((node) => proxyStateOf(node).taken.some((one) => one.port === port))
  return { state: 'down', reason: 'no-proxy', nodes: blocked.map(({ metadata }) => metadata!.name!) }
}

const unobserved: Verdict = { state: 'unknown', reason: 'unobserved' }

function combine(front: Front, backends: Verdict, facts: AddressFacts): Verdict {
  if (backends.state === 'idle') return backends
  const needsProxy = front.proxyPort !== undefined
  switch (front.state) {
    case 'unobserved':
      return unobserved
    case 'no-network':
      return { state: 'down', reason: 'no-network' }
    case 'routed':
      return backends.state === 'down' && backends.reason === 'no-ready-pod' ? backends : unobserved
    case 'unheld':
      // With the traffic policy Local, only a node with a ready pod bids.
      if (!needsProxy && backends.state !== 'serving') return backends
      return {
        state: 'down',
        reason: needsProxy && facts.isProxyServing() === false ? 'no-proxy' : 'unannounced',
        nodes: front.candidates,
      }
    default:
      return front.holder === facts.nodeName ? atThisNode(front, backends, facts) : atOther(front, backends, facts)
  }
}

function atThisNode({ isOfNode, proxyPort }: Front, backends: Verdict, facts: AddressFacts): Verdict {
  const { nodeName } = facts
  if (proxyPort !== undefined) {
    const isOwn = ({ metadata }: KubernetesObject): boolean => metadata?.name === nodeName
    const isTaken = proxyStateOf(facts.nodes().find(isOwn) ?? {}).taken.some(({ port }) => port === proxyPort)
    const isServing = !isTaken && facts.isProxyServing()
    if (isServing === undefined) return unobserved
    if (!isServing) {
      // A route's status leaves out this node's address if other nodes serve the port.
      const hasOthers = facts.nodes().some((node) => !isOwn(node) && proxyStateOf(node).ports.includes(proxyPort))
      return isOfNode && hasOthers ? unobserved : { state: 'down', reason: 'no-proxy', nodes: [nodeName] }
    }
  }
  // Old rules serve for as long as their pods stay.
  return facts.areRulesCurrent() ? backends : { state: 'unknown', reason: 'outdated-rules' }
}

/** A node bids only while its proxy answers. If its agent is silent, its rules may lead to pods that count as unready. */
function atOther({ holder = '' }: Front, backends: Verdict, facts: AddressFacts): Verdict {
  return backends.state !== 'serving' && facts.surroundings().avoided.has(holder) ? unobserved : backends
}
