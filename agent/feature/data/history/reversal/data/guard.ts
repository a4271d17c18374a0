import { nameOf } from '../../model/stored-object.ts'
import { nameText } from '../../shared/kinds.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { volumes } from './cluster-state.ts'
import { dataAtRisk, type Loss } from './data-loss.ts'
import { plannedState } from './planned-state.ts'

/** Each round leaves out all deletions that it finds at fault, so a second one is rare. */
const maxRounds = 5

/** The data that will be deleted once these steps are written. */
export function lossesAfter({ inquiry }: Plan, steps: Iterable<Step>): Map<string, Loss> {
  return dataAtRisk(plannedState(inquiry.registry, [...steps]))
}

/**
 * Refuses the steps after which more data would be deleted than without the plan. With `leavesOut`, as in a restore, such
 * deletions are left out of the plan instead.
 */
export function guardData(plan: Plan, leavesOut: boolean): void {
  const before = lossesAfter(plan, [])
  for (let round = 1; ; round++) {
    const after = [...lossesAfter(plan, plan.steps.values()).values()]
    const isAdded = ({ key }: Loss) => !before.has(key) || isDeletion(plan.steps.get(key))
    const culprits = culpritsOf(plan, after.filter(isAdded))
    const deletions = [...culprits].filter(([key]) => isDeletion(plan.steps.get(key)))
    if (leavesOut && deletions.length > 0 && round < maxRounds) {
      for (const [key, loss] of deletions) {
        plan.steps.delete(key)
        plan.note(
          key,
          `was created later, and is kept: deleting it ${lossText(plan, loss)}, which --discard-data allows`,
        )
      }
      continue
    }
    for (const [key, loss] of culprits) {
      const step = plan.steps.get(key)
      const deed = isDeletion(step) ? 'deleting it' : step?.now ? 'changing it' : 'restoring it'
      plan.refuse(key, `${deed} ${lossText(plan, loss)}: --discard-data allows that`)
    }
    // This data is already being deleted, but the plan might remove what delays that, such as the pod of a deleted PVC.
    const isTouched = (key: string) => plan.steps.has(key) || plan.unfinished.has(key)
    for (const loss of after.filter((one) => !isAdded(one) && one.involved.some(isTouched))) retain(plan, loss)
    return
  }
}

const isDeletion = (step: Step | undefined) => step !== undefined && step.wanted === undefined

/** By the key of a step: a loss that it leads to. */
function culpritsOf(plan: Plan, losses: readonly Loss[]): Map<string, Loss> {
  const culprits = new Map<string, Loss>()
  for (const loss of losses) {
    const keys = loss.causes.filter((key) => plan.steps.has(key))
    // A loss that cannot be traced to one step still stops the plan.
    for (const key of keys.length > 0 ? keys : [...plan.steps.keys()].slice(0, 1)) culprits.set(key, loss)
  }
  return culprits
}

/** Names only objects that the user may list. */
function lossText({ inquiry: { rights } }: Plan, { key, finalizer }: Loss): string {
  const name = nameOf(key)!
  const which = rights.may('list', { ...name, name: '' }) ? ` (${nameText(name)})` : ''
  if (finalizer !== undefined) return `would run the finalizer ${finalizer}${which} and may delete data that way`
  return `would delete a ${name.resource === volumes ? "volume's" : "snapshot's"} data${which}`
}

/** Adds the step that sets the policy of doomed data to Retain. Refuses the plan if the user may not do that. */
export function retain(plan: Plan, { key, policyField }: Loss): void {
  const now = plan.present(key)
  if (policyField === undefined || now === undefined) return
  const name = nameOf(key)!
  const { rights } = plan.inquiry
  if (!rights.may('patch', name) && !rights.may('update', name)) {
    const command = `kubectl patch ${name.resource} ${name.name} --type merge -p '{"spec":{"${policyField}":"Retain"}}'`
    plan.refuse(
      key,
      `its data is about to be deleted, and you may not change that. Keep the pods that use it running, and ask an administrator to run: ${command}`,
    )
    return
  }
  const wanted = plan.steps.get(key)?.wanted ?? now
  plan.add({ key, now, wanted: { ...wanted, spec: { ...wanted.spec, [policyField]: 'Retain' } } })
  plan.note(key, `gets the policy Retain, because its data was about to be deleted; it keeps that policy afterwards`)
}
