import { isReason } from '../../../../../api/object/api-error.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Condition } from '../../../../../api/schema/generated/types/meta-v1.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { uidOf } from '../../../../control/object/meta.ts'
import { withCondition } from '../../load-balancer/index.ts'
import type { WithConditions } from '../model/kinds.ts'
import type { PlannedPeer } from '../model/plan.ts'
import { sessionWith } from '../shared/sessions.ts'

type State = Pick<Condition, 'status' | 'reason' | 'message'>

interface Verdict {
  ref: ResourceRef<WithConditions>
  object: WithConditions
  conditions: Record<string, State | undefined>
}

export const accepted = (problem: string | undefined): State =>
  problem
    ? { status: 'False', reason: 'InvalidConfiguration', message: problem }
    : { status: 'True', reason: 'Accepted', message: '' }

export function established(
  peer: PlannedPeer | undefined,
  nodeOf: (name: string) => Node | undefined,
): State | undefined {
  if (!peer?.nodes.length) return undefined
  const missing = peer.nodes
    .map((node) => ({ ...sessionWith(nodeOf(node), peer), node }))
    .filter(({ state }) => state !== 'established')
  const count = `${peer.nodes.length - missing.length} of ${peer.nodes.length} established`
  const worst = missing.find(({ state }) => state === 'down') ?? missing[0]
  if (worst === undefined) return { status: 'True', reason: 'Established', message: count }
  const message = `${count}; on ${worst.node}, ${worst.problem ?? 'the session is starting'}`
  return worst.state === 'down'
    ? { status: 'False', reason: 'SessionDown', message }
    : { status: 'Unknown', reason: 'Pending', message }
}

/** MetalLB's own CRDs prune the conditions. So each verdict is written only once, and a problem is also an event. */
export class StatusWriter {
  /** By uid. */
  #written = new Map<string, Verdict['conditions']>()

  /** Throws the first failure after trying every object. */
  async write(verdicts: readonly Verdict[], writer: Writer, nowMs: number): Promise<void> {
    const before = this.#written
    this.#written = new Map()
    const failures: unknown[] = []
    for (const verdict of verdicts) {
      const uid = uidOf(verdict.object)
      try {
        if (!Bun.deepEquals(before.get(uid), verdict.conditions)) await writeVerdict(verdict, writer, nowMs)
        this.#written.set(uid, verdict.conditions)
      } catch (error) {
        if (!isReason(error, 'NotFound')) failures.push(error)
      }
    }
    if (failures.length > 0) throw failures[0]
  }
}

async function writeVerdict(
  { ref, object, conditions: states }: Verdict,
  writer: Writer,
  nowMs: number,
): Promise<void> {
  let conditions = object.status?.conditions
  for (const [type, state] of Object.entries(states)) conditions = withCondition(conditions, type, state, nowMs)
  if (isEquivalent(conditions, object.status?.conditions)) return
  await writer.updateStatus(ref, { ...object, status: { conditions } })
  for (const state of Object.values(states))
    if (state?.status === 'False') writer.event(object, 'Warning', state.reason, state.message)
}
