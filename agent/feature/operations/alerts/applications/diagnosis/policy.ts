/** The NetworkPolicies that certainly block traffic which an application needs. */
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import { networkpolicies, nodes } from '../../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type {
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../../../../../api/schema/generated/types/networking-v1.ts'
import { nameOf } from '../../../../../control/object/meta.ts'
import { formatAddress, gatewayOf } from '../../../../../network/address/address.ts'
import { isInRange } from '../../../../network/ingress/light-index.ts'
import { type Diagnosis, type Objects, ownFault } from './objects.ts'

export interface PodPort {
  number: number
  name?: string
  protocol: string
}

const isolating = (objects: Objects, pod: Pod, type: 'Ingress' | 'Egress'): NetworkPolicy[] =>
  (objects.list(networkpolicies) ?? []).filter(
    ({ spec }) =>
      spec?.policyTypes?.includes(type) && matchesLabelSelector(spec.podSelector ?? {}, pod.metadata?.labels),
  )

const covers = (ports: NetworkPolicyPort[] = [], { number, name, protocol }: PodPort): boolean =>
  ports.length === 0 ||
  ports.some(({ port = number, endPort, ...one }) => {
    const isPort = typeof port === 'string' ? port === name : port <= number && number <= (endPort ?? port)
    return isPort && (one.protocol ?? 'TCP') === protocol
  })

function addIngressRule({ metadata, spec }: NetworkPolicy, rule: object): string {
  const [path, value] = spec?.ingress ? ['/spec/ingress/-', rule] : ['/spec/ingress', [rule]]
  const patch = JSON.stringify([{ op: 'add', path, value }])
  return `kubectl patch networkpolicy/${metadata!.name} -n ${metadata!.namespace} --type=json -p '${patch}'`
}

/** The proxy connects from the node's own address or from the first address of its pod range, whichever is admitted. */
function admitsProxy(peers: NetworkPolicyPeer[] = [], { spec, status }: Node): boolean {
  const addresses = [
    ...(status?.addresses ?? []).flatMap(({ type, address }) => (type === 'InternalIP' ? address : [])),
    ...(spec?.podCIDRs ?? []).map((range) => formatAddress(gatewayOf(range))),
  ]
  const admits = ({ ipBlock }: NetworkPolicyPeer, address: string) =>
    ipBlock && isInRange(address, ipBlock.cidr) && !ipBlock.except?.some((range) => isInRange(address, range))
  return peers.length === 0 || peers.some((peer) => addresses.some((address) => admits(peer, address)))
}

/** @param isFromProxy the client is the built-in ingress proxy; otherwise any client that is admitted is enough */
export function blockedPort(objects: Objects, pod: Pod, port: PodPort, isFromProxy: boolean): Diagnosis | undefined {
  const policies = isolating(objects, pod, 'Ingress')
  const policy = policies.find(({ spec }) => spec?.ingress?.length) ?? policies[0]
  if (!policy) return undefined
  const rules = policies.flatMap(({ spec }) => spec?.ingress ?? []).filter(({ ports }) => covers(ports, port))
  const ports = [{ port: port.number, protocol: port.protocol }]
  const called = `the NetworkPolicy ${nameOf(policy)}`
  if (!isFromProxy) {
    if (rules.length > 0) return undefined
    const command = addIngressRule(policy, { from: [{ podSelector: {} }], ports })
    return ownFault(`${called} admits nobody to port ${port.number}`, `admit the namespace's pods with ${command}`)
  }
  // A pod's own node always passes.
  const isShutOut = (node: Node) =>
    nameOf(node) !== pod.spec?.nodeName && !rules.some(({ from }) => admitsProxy(from, node))
  // The proxy is no pod, so without an ipBlock no other node passes, also for a user who may not list them.
  const admitsOnlyPods = rules.every(({ from }) => from?.length && !from.some(({ ipBlock }) => ipBlock))
  if (!objects.nodeCidr || !(objects.list(nodes)?.some(isShutOut) ?? admitsOnlyPods)) return undefined
  return ownFault(
    `${called} shuts out the ingress proxy of other nodes from port ${port.number}`,
    `admit the nodes with ${addIngressRule(policy, { from: [{ ipBlock: { cidr: objects.nodeCidr } }], ports })}`,
  )
}

export function blockedEgress(objects: Objects, pod: Pod): Diagnosis | undefined {
  const policies = isolating(objects, pod, 'Egress')
  if (policies.length === 0 || policies.some(({ spec }) => spec?.egress?.length)) return undefined
  return blockedBy(policies[0]!, 'all its outgoing connections')
}

/** @param backends the Service's pods, in the namespace of the client */
export function blockedDestination(
  objects: Objects,
  client: Pod,
  service: string,
  backends: Pod[],
): Diagnosis | undefined {
  const policies = client.spec?.hostNetwork ? [] : isolating(objects, client, 'Egress')
  const rules = policies.flatMap(({ spec }) => spec?.egress ?? [])
  const mayAdmit = ({ podSelector = {} }: NetworkPolicyPeer) =>
    backends.some(({ metadata }) => matchesLabelSelector(podSelector, metadata?.labels))
  if (policies.length === 0 || rules.some(({ to }) => !to?.length || to.some(mayAdmit))) return undefined
  const policy = policies.find(({ spec }) => spec?.egress?.length) ?? policies[0]!
  return blockedBy(policy, `its connections to the Service ${service}`)
}

const blockedBy = ({ metadata }: NetworkPolicy, connections: string): Diagnosis => ({
  because: `the NetworkPolicy ${metadata!.name} blocks ${connections}`,
  remedy: `allow its destinations with kubectl edit networkpolicy/${metadata!.name} -n ${metadata!.namespace}`,
})
