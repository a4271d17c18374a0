/** Decides which of an object's changes are merged and which are held. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { objectKey, parseKey } from '../../../../../api/resource/cache/key.ts'
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import { toApiError } from '../../../../../api/resource/store-error.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { StoreError } from '../../../../../mesh/store/store.ts'
import { changeableKindOf } from '../record/changeable-kinds.ts'
import { admissionRefusal, admit, authorizationRefusal, isTransient } from './checks.ts'
import { dependenciesOf } from './dependencies.ts'
import type { MainReader } from './main-reader.ts'
import { isBeyondHorizon, type Placed } from './marks.ts'
import type { BranchRulesOptions } from './options.ts'
import { mergeChange, namespaceRefusal, type Refusal, type SiteChange, squash } from './site-change.ts'

/** One attempt to merge a subject's records. */
export interface Attempt {
  options: BranchRulesOptions
  main: MainReader
  subject: string
  records: readonly Placed[]
  /** More records of the subject follow in another transaction. */
  isPartial: boolean
  /** An earlier transaction held a forbidden change, and left its pods for later. */
  wasForbidden: boolean
  /** The ConfigMaps and Secrets whose changes in these journals are held. */
  heldKeys: ReadonlySet<string>
  /**
   * How much the attempt gives up, after earlier attempts have failed.
   * - `sizes`: existing ReplicaSets and pods are left to main's controllers.
   * - `changes`: the changes are held as well.
   * - `pods`: no pod is adopted either.
   */
  givesUp?: 'sizes' | 'changes' | 'pods'
}

export interface Decision {
  /** The subject with the merged changes. */
  object: ApiObject | undefined
  /** The admitted write of `object`, unless it is unchanged. */
  write?: TransactionDraft
  merged: SiteChange[]
  held: { change: SiteChange; refusal: Refusal }[]
  /** A change is held for a reason that may pass. */
  isTransient: boolean
}

export const holdsAll = ({ givesUp }: Attempt): boolean => givesUp === 'changes' || givesUp === 'pods'

/** Writes nothing. Throws StoreError. */
export async function decide(attempt: Attempt): Promise<Decision> {
  const { options, main, subject, records } = attempt
  const namespace = main.get(objectKey(namespaces, '', parseKey(subject)!.namespace))
  const present = main.get(subject)
  const decision: Decision = { object: present, merged: [], held: [], isTransient: false }
  for (const change of squash(records)) {
    const { object, refusal: conflict } = mergeChange(change, decision.object)
    if (object && object === decision.object) continue
    let refusal =
      namespaceRefusal(change, namespace) ??
      (await authorizationRefusal(options, change)) ??
      conflict ??
      otherRefusal(attempt, change, object!)
    try {
      if (!refusal) decision.write = await admit(options.registry, change, object!, !present)
    } catch (thrown) {
      if (thrown instanceof StoreError) throw thrown
      const error = toApiError(thrown)
      if (error !== thrown)
        options.registry.log.error('admission failed in a merge', { subject, error: String(thrown) })
      decision.isTransient ||= isTransient(error)
      refusal = admissionRefusal(change, error)
    }
    if (refusal) decision.held.push({ change, refusal })
    else {
      decision.object = object
      decision.merged.push(change)
    }
  }
  return decision
}

function otherRefusal(attempt: Attempt, change: SiteChange, object: ApiObject): Refusal | undefined {
  if (change.records.some((record) => isBeyondHorizon(record, attempt.main.markAt))) {
    return { reason: 'Rejected', message: 'its journal is so old that main cannot tell whether it was merged before' }
  }
  const [held] = dependenciesOf(object).intersection(attempt.heldKeys)
  if (held) {
    const message = `it uses ${changeableKindOf(held)!.kind} ${parseKey(held)!.name}, whose change is held`
    return { reason: 'DependencyHeld', message }
  }
  if (!holdsAll(attempt)) return undefined
  return { reason: 'Rejected', message: 'it could not be written, because it kept changing on main or is too large' }
}
