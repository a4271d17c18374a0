/** Applies NetworkPolicies to the clients of a published port. The kernel cannot, because this node opens their connections to the pods. Pure. */

import type { ClusterView } from '../../../../api/resource/definition.ts'
import { networkpolicies, pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { NetworkPolicy } from '../../../../api/schema/generated/types/networking-v1.ts'
import { type Policy, type PortMatch, readPolicy } from '../../../network/policy/policy.ts'
import { policyPod } from '../../../network/policy/policy-pod.ts'
import { merge } from '../../../network/policy/ranges.ts'
import type { Endpoint } from './tunnel-client.ts'

type Objects = Pick<ClusterView, 'list'>

const parsed = new WeakMap<NetworkPolicy, Policy>()

/** Undefined for an endpoint that is no pod. */
function podAt(view: Objects, { metadata, spec }: Service, address: string): Pod | undefined {
  const isAt = (pod: Pod) => policyPod(pod, false)?.address === address
  const { selector = {} } = spec ?? {}
  if (Object.keys(selector).length === 0) return (view.list(pods) as Pod[]).find(isAt)
  const selected = (view.list(pods, metadata!.namespace) as Pod[]).filter((pod) =>
    Object.entries(selector).every(([key, value]) => pod.metadata!.labels?.[key] === value),
  )
  // In a site that is cut off, the cluster knows neither new pods nor new addresses.
  return selected.find(isAt) ?? selected[0] ?? { metadata: { namespace: metadata!.namespace, labels: selector } }
}

/** Adds `admits` if a policy limits the clients of the endpoint. */
export function withPolicies(view: Objects, service: Service, endpoint: Endpoint): Endpoint {
  const pod = view.list(networkpolicies).length > 0 ? podAt(view, service, endpoint.address) : undefined
  if (!pod || pod.spec?.hostNetwork) return endpoint
  const { namespace, labels = {} } = pod.metadata!
  const isolating = (view.list(networkpolicies, namespace) as NetworkPolicy[])
    .map((one) => parsed.getOrInsertComputed(one, () => readPolicy(one)))
    .filter(({ subject, ingress }) => ingress && subject.pods.matches(labels))
  const named = policyPod({ ...pod, status: { podIP: endpoint.address } }, false)?.ports
  const isPort = ({ protocol, port = endpoint.port, endPort }: PortMatch): boolean => {
    const first = typeof port === 'string' ? named?.get(`tcp ${port}`) : port
    return protocol === 'tcp' && first !== undefined && first <= endpoint.port && endpoint.port <= (endPort ?? first)
  }
  const rules = isolating.flatMap(({ ingress }) => ingress!).filter(({ ports }) => ports?.some(isPort) ?? true)
  if (isolating.length === 0 || rules.some(({ peers }) => !peers)) return endpoint
  return { ...endpoint, admits: merge(rules.flatMap(({ peers }) => peers!.ranges)) }
}
