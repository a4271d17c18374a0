/** Groups the warnings that follow from a fault of a reachable node, such as a failed disk. Pure. */
import { type Fault, faults, type WarningCause, type WarningId, warningKey } from '../../../../framework/warning.ts'
import { causesOf, faultOf, namedNodes } from './declared.ts'
import { describeAlone } from './describe.ts'
import { isInImpact } from './explains.ts'
import type { Group, Observation, Symptom } from './observation.ts'

/** A consequence may be noticed this long before its cause. An older problem has another cause. */
export const maxLeadMs = 60_000

interface Sign {
  fault: Fault
  nodes: readonly string[]
  subject: string
}

function signOf({ id: { node, subject }, warning }: Symptom): Sign | undefined {
  const fault = faultOf(warning)
  return fault && { fault, subject, nodes: node ? [node] : namedNodes(warning) }
}

/** Whether the symptom is in the place where the sign's fault has effects. */
function isInReach(sign: Sign, { id, warning, nodes: reporters }: Symptom, { nodes }: Observation): boolean {
  if (sign.fault === 'workload' || sign.fault === 'witness') return id.subject === sign.subject
  if (sign.fault === 'volume-full') return warning.fullPvc === sign.subject
  // The warning about a volume's backup has no field for its destination.
  if (sign.fault === 'backup-destination') return !faultOf(warning) || id.subject === sign.subject
  if (sign.fault === 'guard-port') {
    const siteOf = (node?: string) => nodes.find(({ name }) => name === node)?.site ?? node
    return siteOf(id.node) === siteOf(sign.nodes[0])
  }
  const named = namedNodes(warning)
  // The whole cluster depends on each node, for example to store snapshots.
  if (id.node === undefined && named.length === 0) return true
  const areFaulty = (names: readonly string[]) => names.length > 0 && names.every((name) => sign.nodes.includes(name))
  // A path fails at either end, but the fault of another node does not depend on the node that reports it.
  return areFaulty(named) || (areFaulty(reporters) && (id.node !== undefined || !faultOf(warning)))
}

/** The candidates that follow from the sign's fault, directly or through another fault. */
export function followersOf(
  sign: Sign | undefined,
  candidates: readonly Symptom[],
  seen: Observation,
  sinceMs: number,
): Symptom[] {
  if (sign === undefined || candidates.length === 0) return []
  const effects = objectEffects[sign.fault]
  const impact = effects && seen.impact(sign.nodes, { areLost: false, sinceMs })
  const direct = candidates.filter((one) =>
    causesOf(one.warning).some((declared) =>
      declared === sign.fault
        ? isInReach(sign, one, seen)
        : effects?.includes(declared) && isInImpact(declared, one.warning, impact!),
    ),
  )
  const found = [...direct]
  for (const next of direct) {
    const rest = candidates.filter((one) => !found.includes(one))
    found.push(...followersOf(signOf(next), rest, seen, sinceMs))
  }
  return found
}

/** The faults that affect a node's workloads and volumes. */
const objectEffects: Partial<Record<Fault, WarningCause[]>> = {
  'disk-full': ['pod-node', 'volume-disk'],
  'disk-failed': ['volume-replica'],
  runtime: ['pod-node', 'volume-primary', 'volume-replica'],
}

/** Earlier faults first. Of two signs of one fault, the sign that cannot follow from the other comes first. */
function depthOf({ warning }: Symptom): number {
  const fault = faultOf(warning)
  const order = Object.keys(faults)
  return fault ? 2 * order.indexOf(fault) + Number(causesOf(warning).includes(fault)) : 2 * order.length
}

/**
 * One group for each fault, and one for each remaining warning. A group has the ID of its first sign.
 * An acknowledged warning stays alone, so that a known fault silences nothing new.
 */
export function groupFaults(
  symptoms: readonly Symptom[],
  seen: Observation,
  sinceOf: (id: WarningId) => number,
): Group[] {
  const isAcknowledged = ({ id }: Symptom) => seen.acknowledged.has(warningKey(id))
  const left = new Set(symptoms.toSorted((a, b) => depthOf(a) - depthOf(b) || sinceOf(a.id) - sinceOf(b.id)))
  const groups = new Map<Symptom, Group>()
  for (const root of left) {
    left.delete(root)
    const [sinceMs, acknowledged] = [sinceOf(root.id), isAcknowledged(root)]
    const mayFollow = (one: Symptom) => !isAcknowledged(one) && sinceOf(one.id) >= sinceMs - maxLeadMs
    const consequences =
      faultOf(root.warning) && !acknowledged
        ? followersOf(signOf(root), [...left].filter(mayFollow), seen, sinceMs)
        : []
    for (const one of consequences) left.delete(one)
    const incident = { ...describeAlone(root, consequences), acknowledged }
    groups.set(root, { incident, warningId: root.id, failed: [], signs: [root], consequences })
  }
  return symptoms.flatMap((one) => groups.get(one) ?? [])
}
