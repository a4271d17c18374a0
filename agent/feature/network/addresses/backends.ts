/** Whether this node reaches a ready pod of a Service. Pure. */

import { isMuted } from '../../../../api/object/health/alerts-opt-out.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { Service, ServicePort } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint } from '../../../../api/schema/generated/types/discovery-v1.ts'
import type { Ingress, IngressServiceBackend } from '../../../../api/schema/generated/types/networking-v1.ts'
import { candidateSlices } from '../../../network/address/endpoint-selection.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { AddressState } from './shared/address-state.ts'

export type Verdict = Pick<AddressState, 'state' | 'reason' | 'nodes' | 'workloads' | 'backends' | 'isMuted'>

export interface BackendFacts extends Pick<NetworkAccess, 'service' | 'slices' | 'surroundings'> {
  /** The workloads that should have pods behind the Service. Undefined on an edge node, which does not see workloads. */
  workloadsOf(service: Service): { subject: string; object: KubernetesObject }[] | undefined
  /** Whether a server on this node's network has stopped answering ARP. Undefined if this node cannot tell. */
  isHostDown(node: string): boolean | undefined
}

const takesTraffic = ({ conditions }: Endpoint): boolean =>
  conditions?.ready !== false || Boolean(conditions.serving && conditions.terminating)

const nodesOf = (endpoints: readonly Endpoint[]): string[] =>
  [...new Set(endpoints.flatMap(({ nodeName }) => nodeName ?? []))].sort()

function judgeService(key: string, facts: BackendFacts): Verdict {
  const service = facts.service(key)
  if (service === undefined) return { state: 'idle', reason: 'scaled-to-zero' }
  if (service.spec?.type === 'ExternalName') return { state: 'serving' }
  const surroundings = facts.surroundings()
  const slices = facts.slices(key)
  const inScope = [...candidateSlices(service, slices, surroundings, false)].at(-1)!
  const endpoints = inScope.flatMap(({ endpoints }) => endpoints ?? [])
  const ready = endpoints.filter(takesTraffic)
  const isSilent = ({ nodeName = '' }: Endpoint): boolean => surroundings.avoided.get(nodeName)?.reason === 'silent'
  if (!ready.every(isSilent)) return { state: 'serving', nodes: nodesOf(ready) }
  const found = facts.workloadsOf(service)
  const about = {
    workloads: found?.map(({ subject }) => subject),
    backends: found ? undefined : [key],
    isMuted: (found?.length && found.every(({ object }) => isMuted(object))) || undefined,
  }
  if (ready.length > 0) {
    // The kernel of a neighbour keeps forwarding while its agent is down.
    const isLost = (node: string): boolean => facts.isHostDown(node) ?? !surroundings.siteNodes.has(node)
    const nodes = nodesOf(ready)
    return { state: nodes.every(isLost) ? 'down' : 'unknown', reason: 'pods-unreachable', nodes, ...about }
  }
  const unready = endpoints.filter(({ conditions }) => !conditions?.terminating)
  const isOfOtherSites = endpoints.length === 0 && slices.some((slice) => slice.endpoints?.some(takesTraffic))
  const isExpected = unready.length > 0 || (Boolean(found?.length) && !isOfOtherSites)
  if (isExpected) return { state: 'down', reason: 'no-ready-pod', nodes: nodesOf(endpoints), ...about }
  return found ? { state: 'idle', reason: 'scaled-to-zero' } : { state: 'unknown', reason: 'no-ready-pod' }
}

const pathsOf = (spec: Ingress['spec'], host: string | undefined) =>
  (spec?.rules ?? []).flatMap((rule) => ((rule.host || undefined) === host && rule.http?.paths) || [])

/** The keys of the Services that the Ingress names for the host, whether or not they get its requests. */
export const namedServices = ({ metadata, spec }: Ingress, host: string | undefined): string[] =>
  pathsOf(spec, host).flatMap(({ backend }) =>
    backend.service ? `${metadata!.namespace}/${backend.service.name}` : [],
  )

/** Whether every path of the host names a port that its Service lacks. A missing Service may have been deleted on purpose. */
export function lacksPorts({ metadata, spec }: Ingress, host: string | undefined, facts: BackendFacts): boolean {
  const paths = pathsOf(spec, host)
  const lacksPort = ({ name, port = {} }: IngressServiceBackend): boolean => {
    const { type, ports } = facts.service(`${metadata!.namespace}/${name}`)?.spec ?? {}
    const isNamed = (one: ServicePort) => (port.name ? one.name === port.name : one.port === port.number)
    return type !== 'ExternalName' && ports !== undefined && !ports.some(isNamed)
  }
  return paths.length > 0 && paths.every(({ backend }) => backend.service && lacksPort(backend.service))
}

/** Returns a function that judges the Services of one address, and each Service only once. One that serves is enough. */
export function backendJudge(facts: BackendFacts): (keys: readonly string[]) => Verdict {
  const known = new Map<string, Verdict>()
  return (keys) => {
    const verdicts = keys.map((key) => known.getOrInsertComputed(key, () => judgeService(key, facts)))
    const { serving, unknown, down } = Object.groupBy(verdicts, ({ state }) => state)
    const decisive = serving ?? unknown ?? down
    if (decisive === undefined) return { state: 'idle', reason: 'scaled-to-zero' }
    if (decisive.length === 1) return decisive[0]!
    const all = (field: 'nodes' | 'workloads' | 'backends'): string[] => [
      ...new Set(decisive.flatMap((one) => one[field] ?? [])),
    ]
    const areMuted = decisive.every((one) => one.isMuted) || undefined
    return {
      ...decisive[0]!,
      nodes: all('nodes'),
      workloads: all('workloads'),
      backends: all('backends'),
      isMuted: areMuted,
    }
  }
}
