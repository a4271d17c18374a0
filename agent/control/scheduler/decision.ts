import { defaultFilters } from './filter/default-filters.ts'
import type { Filter, NodeFilter, PodRejection, Rejection } from './filter/filter.ts'
import { type Snapshot, withNode } from './framework/snapshot.ts'
import type { NodeInfo, PodInfo } from './model/node-info.ts'
import { defaultScores } from './score/default-scores.ts'

export type Decision =
  /** `looked`: at how many nodes. */
  | { kind: 'node'; node: string; looked: number }
  /** `rejections` by node name; `plugins` are those that said no. */
  | { kind: 'none'; rejections: Map<string, Rejection>; refusal: string | undefined; plugins: Set<string> }

/** Below this number all nodes are looked at. Source: pkg/scheduler/schedule_one.go, minFeasibleNodesToFind. */
const minFeasible = 100

/**
 * How many feasible nodes are enough: all of a small cluster, a shrinking share of a large one.
 * Source: pkg/scheduler/schedule_one.go, numFeasibleNodesToFind.
 */
function enoughFeasible(nodes: number): number {
  if (nodes < minFeasible) return nodes
  const percentage = Math.max(5, 50 - Math.floor(nodes / 125))
  return Math.max(minFeasible, Math.floor((nodes * percentage) / 100))
}

/** A filter prepared for one pod. */
export interface PreparedFilter {
  filter: Filter
  check: NodeFilter
}

export interface Prepared {
  filters: PreparedFilter[]
  /** Set when one of them says that no node will do. */
  refusal?: PodRejection & { plugin: string }
}

export function prepareFilters(pod: PodInfo, snapshot: Snapshot, only?: (filter: Filter) => boolean): Prepared {
  const filters: PreparedFilter[] = []
  for (const filter of defaultFilters) {
    if (only && !only(filter)) continue
    const check = filter.prepare(pod, snapshot)
    if (check === undefined) continue
    if (typeof check !== 'function') return { filters, refusal: { plugin: filter.name, ...check } }
    filters.push({ filter, check })
  }
  return { filters }
}

/** The first filter's rejection of the node, if any. */
export function firstRejection(
  filters: readonly PreparedFilter[],
  node: NodeInfo,
): { plugin: string; rejection: Rejection } | undefined {
  for (const { filter, check } of filters) {
    const rejection = check(node)
    if (rejection) return { plugin: filter.name, rejection }
  }
  return undefined
}

/**
 * Chooses a node: filters, then scores. A node with nominated pods of equal or higher priority must pass both with and
 * without them.
 * Source: pkg/scheduler/schedule_one.go, schedulePod; pkg/scheduler/framework/runtime,
 * RunFilterPluginsWithNominatedPods.
 * @param start the index of the first node to try; in a large cluster, where the last search stopped
 */
export function decide(pod: PodInfo, snapshot: Snapshot, start = 0): Decision {
  const rejections = new Map<string, Rejection>()
  const plugins = new Set<string>()
  const { filters, refusal } = prepareFilters(pod, snapshot)
  if (refusal) {
    plugins.add(refusal.plugin)
    return { kind: 'none', rejections, refusal: refusal.reason, plugins }
  }
  const check = (node: NodeInfo): boolean => {
    const found = firstRejection(filters, node) ?? objectionWithNominated(pod, node, snapshot)
    if (!found) return true
    rejections.set(node.name, found.rejection)
    plugins.add(found.plugin)
    return false
  }
  const nominated = snapshot.node(pod.pod.status?.nominatedNodeName ?? '')
  if (nominated && check(nominated)) return { kind: 'node', node: nominated.name, looked: 0 }
  const { nodes } = snapshot
  const enough = enoughFeasible(nodes.length)
  const feasible: NodeInfo[] = []
  for (let i = 0; i < nodes.length && feasible.length < enough; i++) {
    const node = nodes[(start + i) % nodes.length]!
    if (check(node)) feasible.push(node)
  }
  const fatal = rejections.values().find(({ isFatal }) => isFatal)
  if (fatal) return { kind: 'none', rejections: new Map(), refusal: fatal.reasons[0], plugins }
  if (feasible.length === 0) return { kind: 'none', rejections, refusal: undefined, plugins }
  return { kind: 'node', node: best(pod, feasible, snapshot).name, looked: feasible.length + rejections.size }
}

function objectionWithNominated(pod: PodInfo, node: NodeInfo, snapshot: Snapshot) {
  const others = snapshot.nominated(node.name).filter((o) => o.uid !== pod.uid && o.priority >= pod.priority)
  if (others.length === 0) return undefined
  const fuller = node.copy()
  for (const other of others) fuller.addPod(other)
  return firstRejection(prepareFilters(pod, withNode(snapshot, fuller)).filters, fuller)
}

/** The node with the highest weighted score; the first of them when several have it. */
function best(pod: PodInfo, feasible: NodeInfo[], snapshot: Snapshot): NodeInfo {
  if (feasible.length === 1) return feasible[0]!
  const totals = feasible.map(() => 0)
  for (const score of defaultScores) {
    const scores = score.scores(pod, feasible, snapshot)
    scores?.forEach((value, i) => {
      totals[i]! += value * score.weight
    })
  }
  return feasible[totals.indexOf(Math.max(...totals))]!
}
