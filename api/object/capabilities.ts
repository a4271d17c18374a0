/** What a node can do, by its Node object. A capability says that code runs, and never grants access or trust. */
import { isEdgeNode } from './edge-node.ts'
import type { KubernetesObject } from './object.ts'

/** On a Node, written by that node: `NAME=ok`, `NAME=failed` or `NAME=disabled` for each capability of its role, separated by commas. */
export const capabilitiesAnnotation = 'skein.local/capabilities'

/** The features on which other nodes rely, and whether edge nodes run them. */
const onEdgeNodes = {
  autonomy: false,
  'backup-volumes': true,
  failover: true,
  ingress: true,
  'load-balancer': true,
  'volume-holder': false,
} as const

export type Capability = keyof typeof onEdgeNodes
export const capabilities = Object.keys(onEdgeNodes) as Capability[]

/** Why a node lacks a capability. `failed` includes a feature that is disabled or waits for a failed one. */
export type Lack = 'role' | 'starting' | 'failed'

/** Undefined if the node has the capability. It may still be unreachable. */
export function lackOf(node: KubernetesObject, capability: Capability): Lack | undefined {
  if (isEdgeNode(node) && !onEdgeNodes[capability]) return 'role'
  const entries = `,${node.metadata?.annotations?.[capabilitiesAnnotation] ?? ''},`
  if (entries.includes(`,${capability}=ok,`)) return undefined
  if (entries.includes(`,${capability}=`)) return 'failed'
  return isEdgeNode(node) ? 'starting' : undefined
}

export const hasCapability = (node: KubernetesObject, capability: Capability): boolean =>
  lackOf(node, capability) === undefined

/** `lackOf` as a clause that names the node. It quotes nothing that the node wrote. */
export function lackText(node: KubernetesObject, capability: Capability): string | undefined {
  const [lack, name] = [lackOf(node, capability), node.metadata?.name]
  const texts: Record<Lack, string> = {
    role: `${name} is an edge node`,
    starting: `the edge node ${name} is starting for the first time`,
    failed: `the feature ${capability} is down on ${name} (see skein status there)`,
  }
  return lack && texts[lack]
}

/** Every full peer publishes this entry. Without it, a leader of release 0.6.0 does not wait for the images of an update. */
export const updatePullsEntry = 'update-pulls=ok'

/** The reason of the Ready condition, which is False, while a node runs with `--disable-worker`. */
export const workerDisabledReason = 'WorkerDisabled'

/** Its reason while a server prepares its shutdown. The node is still ready, but gets no new pods. */
export const shuttingDownReason = 'NodeShuttingDown'

type WithStatus = { status?: unknown }

function readyOf({ status }: WithStatus): { status?: string; reason?: string } | undefined {
  const { conditions } = (status ?? {}) as { conditions?: { type: string; status?: string; reason?: string }[] }
  return conditions?.find(({ type }) => type === 'Ready')
}

export const isWorkerDisabled = (node: WithStatus): boolean => readyOf(node)?.reason === workerDisabledReason
export const isShuttingDown = (node: WithStatus): boolean => readyOf(node)?.reason === shuttingDownReason
export const staysOn = (node: WithStatus): boolean => readyOf(node)?.status === 'True' && !isShuttingDown(node)

/** On a Node: those of its flags that should be the same on all nodes, such as `encrypt=always,disable=traefik`. */
export const sharedFlagsAnnotation = 'skein.local/shared-flags'

export const alwaysEncrypts = ({ metadata }: KubernetesObject): boolean =>
  metadata?.annotations?.[sharedFlagsAnnotation]?.split(',').includes('encrypt=always') === true

/** On the Node of a full peer: the bytes that its agent may use, which is the machine's RAM or its cgroup's limit. */
export const memoryLimitAnnotation = 'skein.local/memory-limit'
