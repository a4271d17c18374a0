/** Builds the transaction that merges one subject: its marks, Conflicts, pods, ReplicaSets and the object itself. */
import { verdictOf } from '../../../../../api/object/site.ts'
import { storedBytes } from '../../../../../api/resource/cache/item.ts'
import { objectKey, parseKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import { nodes, resourcequotas } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Change, Precondition, Revision } from '../../../../../mesh/store/store.ts'
import { readiness } from '../../../../control/controller/node/lifecycle.ts'
import { parsedObject } from '../../../data/history/index.ts'
import { type Attempt, type Decision, holdsAll } from './decision.ts'
import { conflictName, conflictOf, type Description, describe } from './description.ts'
import { isBeyondHorizon, journalMarkKey, markChange, subjectMarkKey } from './marks.ts'
import { mergePods } from './pods.ts'
import { chargedQuota } from './quota-charges.ts'
import type { Writes } from './replica-sets.ts'
import { squash } from './site-change.ts'
import { encodeConflict, partKeys } from './stored-conflict.ts'

/** Up to this size, an object whose change is held is written again as it is, so that its own history shows the Conflict. */
const maxRewrittenBytes = 64 * 1024

export interface SubjectTransaction {
  draft: TransactionDraft
  /** Absent if only marks change. */
  description?: Description
  /** The parts of large Conflicts. Each is written beforehand in a transaction of its own, under `unmerged`. */
  parts: Change[]
  /** Holds as long as nobody has merged the records. */
  unmerged: Precondition[]
}

export const isQuota = ({ key }: { key: string }): boolean => key.startsWith(resourcePrefix(resourcequotas))

export async function transactionOf(attempt: Attempt, decision: Decision): Promise<SubjectTransaction> {
  const { main } = attempt
  const forbiddenFrom = firstForbidden(attempt, decision)
  const marks = marksOf(attempt, decision.held.length > 0, attempt.isPartial && forbiddenFrom < Infinity)
  const { changes, parts } = await conflictsOf(attempt, decision)
  const preconditions = [...marks.preconditions]
  const adopted = podWrites(attempt, decision, forbiddenFrom)
  for (const [key, object] of adopted) {
    if (attempt.givesUp && main.bytesOf(key)) continue
    preconditions.push(main.unchanged(key))
    changes.push({ key, value: object ? storedBytes(object) : null })
  }
  // The object comes last, where the history looks for an operation's subject.
  const write = withCharges(attempt, objectWrite(attempt, decision), adopted)
  preconditions.push(...write.preconditions)
  changes.push(...write.changes)
  return {
    draft: { preconditions, changes: [...marks.changes, ...changes] },
    description: changes.length > 0 ? describe(attempt, decision) : undefined,
    parts,
    unmerged: marks.preconditions,
  }
}

function firstForbidden({ wasForbidden }: Attempt, { held }: Decision): Revision {
  if (wasForbidden) return 0
  return held.find(({ refusal }) => refusal.reason === 'Forbidden')?.change.records[0]?.revision ?? Infinity
}

function marksOf({ main, subject, records }: Attempt, isHeld: boolean, isForbidden: boolean): TransactionDraft {
  const draft: TransactionDraft = { preconditions: [], changes: [] }
  for (const [journalId, upTo] of new Map(records.map(({ journalId, revision }) => [journalId, revision]))) {
    const key = subjectMarkKey(journalId, subject)
    // Folding deletes the subject's mark, so its absence alone proves nothing.
    draft.preconditions.push(main.unchanged(key), main.unchanged(journalMarkKey(journalId)))
    draft.changes.push(
      markChange(key, { upTo, isHeld: isHeld || main.markAt(key).isHeld, isForbidden: isForbidden || undefined }),
    )
  }
  return draft
}

async function conflictsOf(
  attempt: Attempt,
  { held, object }: Decision,
): Promise<{ changes: Change[]; parts: Change[] }> {
  const conflicts = (await Promise.all(held.map((one) => conflictOf(attempt, one, object)))).map(encodeConflict)
  const changes = conflicts.map(({ head }) => head)
  const parts = conflicts.flatMap((conflict) => conflict.parts)
  // An interrupted attempt may have left parts that are not needed any more.
  for (const key of squash(attempt.records).map(conflictName).flatMap(partKeys)) {
    const isNeeded = parts.some((part) => part.key === key)
    if (!isNeeded && (await attempt.options.registry.store.get(key))) changes.push({ key, value: null })
  }
  return { changes, parts }
}

function podWrites(attempt: Attempt, { object: owner }: Decision, forbiddenFrom: Revision): Writes {
  const { main, subject, options, givesUp } = attempt
  if (givesUp === 'pods') return new Map()
  const records = attempt.records.filter((one) => options.isMember(one.primary) && !isBeyondHorizon(one, main.markAt))
  const isSilent = (nodeName: string) => {
    const node = main.get(objectKey(nodes, '', nodeName)) as Node | undefined
    const isHeardByMain = node && !verdictOf(node) && readiness(node) !== 'Unknown'
    // After a short cut, main has not yet noticed that the node is gone.
    return (!isHeardByMain || options.isDead?.(nodeName) === true) && !options.isReachable?.(nodeName)
  }
  return mergePods({ main, subject, owner, records, forbiddenFrom, isSilent, nowMs: options.registry.clock.nowMs() })
}

function objectWrite(attempt: Attempt, { write, held }: Decision): TransactionDraft {
  const { main, subject: key } = attempt
  if (write) {
    // Adopted pods change the quotas' status all the time, which matters only to a write that is charged.
    const needed = write.changes.some(isQuota)
      ? write.preconditions
      : write.preconditions.filter((one) => !isQuota(one))
    return { preconditions: [main.unchanged(key), ...needed], changes: write.changes }
  }
  if (held.length === 0 || holdsAll(attempt)) return { preconditions: [], changes: [] }
  const value = main.bytesOf(key)
  const changes = value && value.length <= maxRewrittenBytes ? [{ key, value }] : []
  return { preconditions: [main.unchanged(key)], changes }
}

/** Adds the adopted pods to the quotas' usage, on top of what admission has charged for the object. */
function withCharges(
  { main, subject, options: { registry }, givesUp }: Attempt,
  write: TransactionDraft,
  adopted: Writes,
): TransactionDraft {
  if (givesUp) return write
  let { preconditions, changes } = write
  for (const { key } of registry.cache.of(resourcePrefix(resourcequotas)).list(parseKey(subject)!.namespace)) {
    const admitted = changes.find((change) => change.key === key)
    const quota = chargedQuota(
      admitted ? parsedObject(admitted.value) : main.get(key),
      main,
      adopted,
      registry.clock.nowMs(),
    )
    if (!quota) continue
    if (!admitted) preconditions = [...preconditions, main.unchanged(key)]
    changes = [{ key, value: storedBytes(quota) }, ...changes.filter((change) => change !== admitted)]
  }
  return { preconditions, changes }
}
