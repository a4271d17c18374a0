import {
  deployments,
  poddisruptionbudgets,
  pods as podsRef,
  replicasets,
  replicationcontrollers,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { PodDisruptionBudget } from '../../../../api/schema/generated/types/policy-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, type Watch, watch } from '../../controller-runtime/controller.ts'
import { isEquivalent } from '../../object/equal.ts'
import { type ApiObject, controllerOf, keyFor, keyOf, namespaceOf, splitKey } from '../../object/meta.ts'
import { labelPredicate } from '../../object/selector.ts'
import type { KubernetesObject, ObjectKey, OwnerReference, ResourceRef } from '../../object/types.ts'
import { isCounted, planBudget } from './budget.ts'

const scalable: Record<string, ResourceRef> = {
  Deployment: deployments as ResourceRef,
  ReplicaSet: replicasets as ResourceRef,
  StatefulSet: statefulsets as ResourceRef,
  ReplicationController: replicationcontrollers as ResourceRef,
}

const name = 'disruption-controller'

/** Such a pod cannot be evicted. */
function severalBudgets(pod: KubernetesObject, key: ObjectKey) {
  const { namespace, name } = pod.metadata ?? {}
  const chosen = `Chose "${splitKey(key).name}" arbitrarily.`
  const message = `Pod "${namespace}"/"${name}" matches multiple PodDisruptionBudgets.  ${chosen}`
  return { object: pod, type: 'Warning', reason: 'MultiplePodDisruptionBudgets', message } as const
}

/** Source: k8s.io/kubernetes/pkg/controller/disruption/disruption.go. */
export function disruptionController({ informers, clock, events }: ControlContext): ControllerDefinition {
  const budgets = informers.of(poddisruptionbudgets)
  const pods = informers.of(podsRef)
  /** What was said last of each budget. */
  const told = new Map<ObjectKey, string>()
  const keysIn = (namespace: string) => budgets.list(namespace).map(keyOf)
  const keysOfPod = (pod: Pod) =>
    budgets
      .list(namespaceOf(pod))
      .filter((budget) => labelPredicate(budget.spec?.selector)(pod.metadata?.labels))
      .map(keyOf)
  const replicas = (object: ApiObject) => (object as { spec?: { replicas?: number } }).spec?.replicas
  const scales: Watch[] = Object.values(scalable).map((ref) => ({
    ref,
    added: () => [],
    updated: (previous, object) => (replicas(previous) === replicas(object) ? [] : keysIn(namespaceOf(object))),
    deleted: () => [],
  }))

  /** A ReplicaSet of a Deployment has the Deployment's scale. */
  const scaleOf = (namespace: string) => {
    const find = (owner: OwnerReference): number | undefined => {
      const ref = scalable[owner.kind]
      const object = ref && (informers.of(ref).get(keyFor(namespace, owner.name)) as ApiObject | undefined)
      if (!ref) return undefined
      if (!object || object.metadata?.uid !== owner.uid) return 0
      const above = owner.kind === 'ReplicaSet' ? controllerOf(object) : undefined
      return above ? find(above) : (replicas(object) ?? 1)
    }
    return find
  }
  return {
    name,
    watches: [
      watch(poddisruptionbudgets, (budget: PodDisruptionBudget) => [keyOf(budget)]),
      {
        ...watch(podsRef, keysOfPod),
        added: (pod) => {
          const keys = keysOfPod(pod as Pod)
          if (keys.length > 1) events.record({ ...severalBudgets(pod, keys[0]!), component: name })
          return keys
        },
      },
      ...scales,
    ],
    async reconcile(key, writer) {
      const budget = budgets.get(key)
      if (!budget) {
        told.delete(key)
        return undefined
      }
      const matches = labelPredicate(budget.spec?.selector)
      const own = pods.list(namespaceOf(budget)).filter((pod) => isCounted(pod) && matches(pod.metadata?.labels))
      const plan = planBudget(budget, own, scaleOf(namespaceOf(budget)), clock.nowMs())
      const isChanged = !isEquivalent(plan.status, budget.status)
      if (isChanged) await writer.updateStatus(poddisruptionbudgets, { ...budget, status: plan.status })
      // Upstream says it at every look.
      const reasons = plan.events.map(({ reason }) => reason).join()
      if (isChanged || reasons !== told.get(key)) {
        for (const { type, reason, message } of plan.events) writer.event(budget, type, reason, message)
      }
      told.set(key, reasons)
      return plan.checkAfterMs
    },
  }
}
