import type { ApiObject } from '../../../../../api/object/object.ts'
import { keyOf, living, nameOf } from '../model/stored-object.ts'
import { claims, statefulSets, volumes } from './data/cluster-state.ts'
import { plannedState } from './data/planned-state.ts'
import { hasOrdinal, setsOfClaim } from './data/workloads.ts'
import type { Plan } from './plan/plan.ts'
import { isWaitingFor, returnVolume } from './reinstallation.ts'
import { lookInTrash } from './trashed-volumes.ts'

/**
 * A PVC is the same only if its volume is: a StatefulSet replaces a deleted PVC with an empty one of the same name. Tells the
 * user where the data is, or returns it to a PVC that waits for it. Returns whether the PVC was replaced.
 */
export async function reportReplacedClaim(
  plan: Plan,
  key: string,
  before: ApiObject,
  now: ApiObject,
): Promise<boolean> {
  if (nameOf(key)!.resource === claims && isWaitingFor(before, now)) {
    await returnVolume(plan, key, before, now)
    return true
  }
  const former = before.spec?.volumeName as string | undefined
  const present = now.spec?.volumeName as string | undefined
  if (nameOf(key)!.resource !== claims || !former || former === present) return false
  const replaced = `was created again ${present ? `with another volume, ${present}` : 'and has no volume yet'}`
  const volume = plan.present(keyOf(volumes, '', former))
  const holder = volume && claimKeyOf(volume)
  const trashed = volume ? undefined : await lookInTrash(plan, before)
  if (trashed && !trashed.location)
    plan.note(key, `${replaced}; its former volume ${former} ${trashed.problem}: see skein volumes list`)
  else if (!volume && !trashed) plan.note(key, `${replaced}; its former volume ${former} is gone`)
  else if (holder !== undefined && holder !== key)
    plan.note(key, `${replaced}; its former volume ${former} belongs to another PVC now`)
  else {
    const place = volume ? `the ${volume.status?.phase} volume` : 'the trash, as volume'
    plan.unfinished.set(
      key,
      `it ${replaced}. Its data is still in ${place} ${former}. To get the data back, scale the workload to 0, delete the new PVC (save what was written to it first), and run ${plan.command} again`,
    )
  }
  return true
}

/** A StatefulSet that is scaled up or comes back creates empty PVCs, even where a Released volume has an ordinal's data. */
export function noteReleasedVolumes(plan: Plan): void {
  const state = plannedState(plan.inquiry.registry, [...plan.steps.values()])
  for (const { object: volume } of state.list(volumes)) {
    const key = volume.status?.phase === 'Released' ? claimKeyOf(volume) : undefined
    if (key === undefined || state.get(key) !== undefined) continue
    const { namespace, name } = nameOf(key)!
    const isNeeded = setsOfClaim(state, namespace, name).some(
      (set) => plan.steps.has(set.key) && living(set.object) && hasOrdinal(set.object, set.ordinal),
    )
    if (!isNeeded) continue
    plan.note(
      key,
      `is created empty by its StatefulSet; its earlier data is in the Released volume ${volume.metadata.name}: restore the PVC by its name to get that back`,
    )
  }
}

/**
 * With `whenScaled: Delete`, a pod that is scaled away owns its PVCs, and scaling up again while it stops does not change that:
 * the next pod would start with empty ones. A plan that brings the ordinal back therefore removes that owner reference.
 */
export function keepScaledClaims(plan: Plan): void {
  const steps = [...plan.steps.values()]
  const state = plannedState(plan.inquiry.registry, steps)
  const namespaces = steps.flatMap(({ name, wanted }) =>
    wanted && name.resource === statefulSets ? name.namespace : [],
  )
  for (const { key, object } of [...new Set(namespaces)].flatMap((namespace) => state.list(claims, namespace))) {
    const name = nameOf(key)!
    const now = living(plan.present(key))
    const podNames = setsOfClaim(state, name.namespace, name.name)
      .filter((set) => plan.steps.has(set.key) && living(set.object) && hasOrdinal(set.object, set.ordinal))
      .map((set) => `${set.object.metadata.name}-${set.ordinal}`)
    if (now === undefined || !living(object)) continue
    const wanted = plan.steps.get(key)?.wanted ?? now
    const { ownerReferences = [], ...metadata } = wanted.metadata
    const others = ownerReferences.filter((owner) => owner.kind !== 'Pod' || !podNames.includes(owner.name))
    if (others.length === ownerReferences.length) continue
    if (plan.inquiry.rights.may('patch', name) || plan.inquiry.rights.may('update', name)) {
      const kept = others.length > 0 ? { ...metadata, ownerReferences: others } : metadata
      plan.add({ key, now, wanted: { ...wanted, metadata: kept } })
    } else plan.note(key, 'is still deleted with its pod and then created empty, because you may not change it')
  }
}

function claimKeyOf({ spec }: ApiObject): string | undefined {
  const reference = spec?.claimRef as { namespace?: string; name?: string } | undefined
  return reference && keyOf(claims, reference.namespace ?? '', reference.name ?? '')
}
