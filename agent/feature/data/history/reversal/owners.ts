import { keyOfOwner, living, type Owner } from '../model/stored-object.ts'
import { isSameContent } from './plan/content.ts'
import type { Plan, Step } from './plan/plan.ts'

/**
 * Points the owner references that a plan writes at the owners of today. An owner that was deleted and brought back has a new
 * uid, and the garbage collector deletes an object that names the old one. References to owners that are gone are left out.
 */
export function fitOwners(plan: Plan): void {
  for (const step of [...plan.steps.values()]) {
    const { key, now, wanted } = step
    const held = new Set(now?.metadata.ownerReferences?.map(({ uid }) => uid))
    const { ownerReferences = [], ...metadata } = wanted?.metadata ?? {}
    if (wanted === undefined || ownerReferences.every(({ uid }) => held.has(uid))) continue
    const owners = new Map<string, Owner>()
    const gone: string[] = []
    for (const owner of ownerReferences) {
      const uid = held.has(owner.uid) ? owner.uid : uidAfter(plan, step, owner)
      if (uid === undefined) gone.push(`${owner.kind} ${owner.name}`)
      else if (!owners.has(uid)) owners.set(uid, { ...owner, uid })
    }
    const fitted = owners.size > 0 ? { ...metadata, ownerReferences: [...owners.values()] } : metadata
    step.wanted = { ...wanted, metadata: fitted }
    if (now === undefined) continue
    const isUnchanged = isSameContent(step.wanted, now, plan.definitionOf(key))
    if (isUnchanged) plan.steps.delete(key)
    if (gone.length === 0) continue
    if (isUnchanged) plan.refuse(key, `its owner ${gone.join(', ')} was deleted since: undo that first`)
    else plan.note(key, `does not get its owner back: ${gone.join(', ')} was deleted since`)
  }
}

/** Undefined if there is no such owner after the plan. One that the plan creates keeps its former uid until it is written. */
function uidAfter(plan: Plan, { name }: Step, owner: Owner): string | undefined {
  const key = keyOfOwner(plan.inquiry.registry, name.namespace, owner)
  // Its CRD may come back with this plan. Until then the garbage collector leaves the reference alone.
  if (key === undefined) return owner.uid
  return (plan.steps.has(key) ? plan.steps.get(key)!.wanted : living(plan.present(key)))?.metadata.uid
}
