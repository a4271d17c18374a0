import { retentionSuffix } from '../model/operation-message.ts'
import { keyOf, nameOf } from '../model/stored-object.ts'
import { claims, volumes } from './data/cluster-state.ts'
import { lossesAfter, retain } from './data/guard.ts'
import { Plan } from './plan/plan.ts'

/**
 * What can be done of a plan that has to wait, because objects are Terminating or a PVC has another volume: the data that
 * would be deleted in the meantime is retained. The user runs the command again later.
 */
export function postponed(plan: Plan): Plan {
  const first = new Plan(plan.inquiry, plan.message + retentionSuffix, plan.command)
  const isWanted = (key: string) =>
    plan.terminating.has(key) || plan.unfinished.has(key) || plan.steps.get(key)?.wanted !== undefined
  for (const loss of lossesAfter(plan, []).values()) if (loss.involved.some(isWanted)) retain(first, loss)
  // Advice to wait would destroy the data that could not be retained.
  if (first.obstacles.length > 0) return first
  const next = first.steps.size > 0 ? first : new Plan(plan.inquiry, plan.message, plan.command)
  for (const key of plan.terminating.keys()) {
    const isInTerminatingNamespace = plan.terminating.has(keyOf('namespaces', '', nameOf(key)!.namespace))
    if (!isInTerminatingNamespace) next.unfinished.set(key, adviceFor(plan, key))
  }
  for (const [key, message] of plan.unfinished) next.unfinished.set(key, message)
  for (const { resource, namespace, name, message } of plan.obstacles) {
    const key = keyOf(resource, namespace, name)
    if (!next.unfinished.has(key)) next.unfinished.set(key, message)
  }
  return next
}

function adviceFor(plan: Plan, key: string): string {
  const { resource } = nameOf(key)!
  const again = `run ${plan.command} again`
  const start = 'it is still being deleted, which cannot be cancelled'
  const volumeName = resource === claims ? plan.present(key)?.spec?.volumeName : undefined
  if (volumeName) {
    return `${start}. Volume ${volumeName} keeps the data under the policy Retain. Stop the pods that use the PVC (scale their workload to 0), and ${again} when the PVC is gone`
  }
  if (resource === volumes)
    return `${start}. It stays until its PVC is deleted, and keeps its data under the policy Retain: ${again} when it is gone`
  return `${start}: ${again} when it is gone`
}
