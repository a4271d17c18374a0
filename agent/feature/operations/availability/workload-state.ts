/** Decides whether a workload serves, from what one node knows about its pods and their servers. Pure. */
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'

/**
 * - `own`: the observer's server.
 * - `heard`: it runs, as far as the observer knows.
 * - `lost`: it does not answer on the local network, although other devices do.
 * - `unheard`: the observer cannot tell.
 * - `remote`: the nodes of another site observe it.
 */
export type Server = 'own' | 'heard' | 'lost' | 'unheard' | 'remote'

export interface PodFacts {
  serverOf(node: string): Server
  /** What the pod's own node has told the observer. It needs no quorum. */
  reportedReadiness(node: string, uid: string): boolean | undefined
  /** The API has marked the node's pods as not ready only because it has no status from the node. */
  lacksStatus(node: string): boolean
  isApiCurrent: boolean
}

export interface WorkloadState {
  state: 'serving' | 'down' | 'unknown'
  /** While it serves: the nodes of its ready pods. While it is down: its lost servers. */
  nodes: string[]
}

const holds = ({ status }: Pod, condition: string): boolean =>
  status?.conditions?.some(({ type, status }) => type === condition && status === 'True') ?? false

/** Undefined if the observer cannot tell. */
function isServing(pod: Pod, facts: PodFacts): boolean | undefined {
  const node = pod.spec?.nodeName
  if (!node || pod.metadata?.deletionTimestamp) return false
  const server = facts.serverOf(node)
  if (server === 'lost') return false
  const isLocal = server === 'own' || server === 'heard'
  const reported = isLocal ? facts.reportedReadiness(node, pod.metadata!.uid!) : undefined
  if (reported !== undefined) return reported
  if (!holds(pod, 'Ready')) return facts.lacksStatus(node) && holds(pod, 'ContainersReady') ? undefined : false
  // After a power cut, the API still shows the observer's own pods as ready.
  return server === 'heard' && facts.isApiCurrent ? true : undefined
}

/** A workload serves while at least one of its pods does. */
export function workloadState(pods: readonly Pod[], facts: PodFacts): WorkloadState {
  const nodesOf = (some: readonly Pod[]): string[] =>
    [...new Set(some.flatMap(({ spec }) => spec?.nodeName ?? []))].sort()
  const { true: serving, undefined: uncertain } = Object.groupBy(pods, (pod) => `${isServing(pod, facts)}`)
  if (serving) return { state: 'serving', nodes: nodesOf(serving) }
  if (uncertain) return { state: 'unknown', nodes: [] }
  return { state: 'down', nodes: nodesOf(pods).filter((node) => facts.serverOf(node) === 'lost') }
}

/** For a workload that is down without a fault that health can name. */
export function plainCause(pods: readonly Pod[]): string {
  if (pods.length === 0) return 'it had no pod'
  const current = pods.filter(({ metadata }) => !metadata?.deletionTimestamp)
  if (current.length === 0) return 'its pods were deleted or evicted'
  return current.some(({ status }) => status?.phase === 'Pending') ? 'a new pod was starting' : 'no pod was ready'
}
