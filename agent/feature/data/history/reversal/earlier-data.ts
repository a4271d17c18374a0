/** Names the way to deleted data that an undo cannot return, because the objects were created again. */

import type { ApiObject } from '../../../../../api/object/object.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { rangeBelow } from '../../../../../mesh/store/view/operations.ts'
import { changedObjects } from '../diff/differences.ts'
import { keyOf, living, nameOf } from '../model/stored-object.ts'
import { claims } from './data/cluster-state.ts'
import type { Plan } from './plan/plan.ts'
import { lookInTrash } from './trashed-volumes.ts'

/** What a command did to one object, from its first operation on it to its last. */
export interface Change {
  key: string
  first: Revision
  last: Revision
  before?: ApiObject
  after?: ApiObject
}

/** As by `kubectl replace --force`. */
export const isReplaced = ({ before, after }: Change): boolean =>
  before !== undefined && after !== undefined && before.metadata.uid !== after.metadata.uid

/** Call it when the plan is complete. `removals` have deleted or replaced their objects. */
export async function reportEarlierData(plan: Plan, removals: readonly Change[]): Promise<void> {
  const isStuck = plan.obstacles.length > 0 || plan.steps.size === 0 || removals.some(isReplaced)
  for await (const [key, claim] of claimsDeletedBy(plan, removals)) {
    if (plan.terminating.has(key) || plan.unfinished.has(key)) continue
    if (plan.steps.has(key) && plan.obstacles.length === 0) continue
    const now = living(plan.present(key))
    if (!claim.spec?.volumeName || claim.spec.volumeName === now?.spec?.volumeName) continue
    const found = await lookInTrash(plan, claim)
    if (!found) continue
    const { namespace, name } = nameOf(key)!
    const undelete = `skein volumes undelete ${found.volume} --pvc ${namespace}/${name}`
    const [place, command = undelete] = found.location ? ['is in the trash'] : [found.problem, found.command]
    const first = now ? 'scale the workload to 0, delete the new PVC (save what was written to it first), and ' : ''
    const advice = `its earlier volume ${found.volume} ${place}. To get the data back, ${first}run ${command}`
    if (isStuck) plan.unfinished.set(key, advice)
    else plan.note(key, `lacks its data: ${advice}`)
  }
}

/** The PVCs as they were before they, their namespace or their owner went. */
async function* claimsDeletedBy(plan: Plan, removals: readonly Change[]): AsyncGenerator<[string, ApiObject]> {
  const { past, store, rights } = plan.inquiry
  const namespaceOf = ({ key }: Change) => {
    const { resource, namespace, name } = nameOf(key)!
    return resource === 'namespaces' ? name : namespace
  }
  for (const [namespace, changes] of Map.groupBy(removals, namespaceOf)) {
    if (namespace === '') continue
    const revision = changes[0]!.first - 1
    const isWhole = changes.some(({ key }) => nameOf(key)!.resource === 'namespaces')
    const uids = new Set(changes.map(({ before }) => before?.metadata.uid))
    const keys: string[] = []
    for (const key of await changedObjects(past, [rangeBelow(keyOf(claims, namespace, ''))], revision, store.revision))
      if (await rights.mayRead(key, revision)) keys.push(key)
    for await (const [key, claim] of plan.objectsAt(keys, revision)) {
      if (claim === undefined || claim === 'unknown') continue
      const { metadata } = claim
      if (isWhole || [metadata, ...(metadata.ownerReferences ?? [])].some(({ uid }) => uids.has(uid)))
        yield [key, claim]
    }
  }
}
