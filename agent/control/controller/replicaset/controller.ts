import type { Informer } from '../../../../api/client/informer.ts'
import { pods as podsRef, replicasets, replicationcontrollers } from '../../../../api/schema/generated/resources.ts'
import type { ReplicaSetStatus } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { adoptAndRelease } from '../../controller-runtime/adoption.ts'
import { AwayPods } from '../../controller-runtime/away-pods.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { OwnedPods } from '../../controller-runtime/owned-pods.ts'
import { isNamespaceTerminating, messageOf, slowStart, type Writer } from '../../controller-runtime/writer.ts'
import { claimObjects } from '../../object/controller-ref.ts'
import { isEquivalent } from '../../object/equal.ts'
import { controllerOf, isDeleting, keyFor, keyOf, nameOf, namespaceOf } from '../../object/meta.ts'
import { podFromTemplate } from '../../object/pod-template.ts'
import { labelPredicate } from '../../object/selector.ts'
import type { LabelSelector, ResourceRef } from '../../object/types.ts'
import {
  planReplicas,
  type ReplicaFailure,
  type ReplicaOwner,
  replicaSetStatus,
  untilNextAvailableMs,
} from './replicaset.ts'

/** What ReplicaSets and ReplicationControllers do not have in common. */
interface Kind<T extends ReplicaOwner> {
  ref: ResourceRef<T>
  name: string
  account: string
  selectorOf(set: T): LabelSelector | undefined
  statusOf(status: ReplicaSetStatus): T['status']
}

/** Source: k8s.io/kubernetes/pkg/controller/replicaset/replica_set.go. */
export function replicaSetController(context: ControlContext): ControllerDefinition {
  return replicaController(context, {
    ref: replicasets,
    name: 'replicaset-controller',
    account: 'replicaset-controller',
    selectorOf: (set) => set.spec?.selector,
    statusOf: (status) => status,
  })
}

/**
 * Uses the ReplicaSet logic, as upstream.
 * Source: k8s.io/kubernetes/pkg/controller/replication/{replication_controller,conversion}.go.
 */
export function replicationController(context: ControlContext): ControllerDefinition {
  return replicaController(context, {
    ref: replicationcontrollers,
    name: 'replication-controller',
    account: 'replication-controller',
    selectorOf: ({ spec }) => (spec?.selector ? { matchLabels: spec.selector } : undefined),
    statusOf: ({ terminatingReplicas: _, ...status }) => status,
  })
}

function replicaController<T extends ReplicaOwner>(context: ControlContext, kind: Kind<T>): ControllerDefinition {
  const { ref, name, account } = kind
  const sets = context.informers.of(ref)
  const away = new AwayPods(context.informers)
  const scope: Scope<T> = { context, kind, sets, away, pods: new OwnedPods(context.informers) }
  const ofPod = (pod: Pod) => keysOfPod(scope, pod)
  return {
    name,
    account,
    concurrency: 10,
    watches: [watch(ref, (set: T) => [keyOf(set)]), watch(podsRef, ofPod), ...away.watches(ofPod)],
    reconcile: (key, writer) => reconcile(scope, key, writer),
  }
}

interface Scope<T extends ReplicaOwner> {
  context: ControlContext
  kind: Kind<T>
  sets: Informer<T>
  pods: OwnedPods
  away: AwayPods
}

/** Its ReplicaSet, or those that may adopt it. */
function keysOfPod<T extends ReplicaOwner>({ kind, sets }: Scope<T>, pod: Pod): string[] {
  const controller = controllerOf(pod)
  if (controller) return controller.kind === kind.ref.kind ? [keyFor(namespaceOf(pod), controller.name)] : []
  if (isDeleting(pod)) return []
  return sets
    .list(namespaceOf(pod))
    .filter((rs) => labelPredicate(kind.selectorOf(rs))(pod.metadata?.labels))
    .map(keyOf)
}

async function reconcile<T extends ReplicaOwner>(
  scope: Scope<T>,
  key: string,
  writer: Writer,
): Promise<number | undefined> {
  const { context, kind, sets, pods, away } = scope
  const rs = sets.get(key)
  if (!rs) return undefined
  if (context.branch && !(away.isInAutonomousNamespace(rs) && controllerOf(rs)?.kind === 'Deployment')) return undefined
  const nowMs = context.clock.nowMs()
  const found = claimObjects(rs, labelPredicate(kind.selectorOf(rs)), pods.claimable(rs))
  if (await adoptAndRelease(context, writer, kind.ref, rs, podsRef, found)) return 1
  const plan = planReplicas(rs, found.owned, relatedPods(sets, rs, pods), nowMs, away.has)
  const failure =
    plan.create > 0 ? await createPods(kind.ref, rs, plan.create, writer) : await deletePods(rs, plan.remove, writer)
  const status = kind.statusOf(replicaSetStatus(rs, found.owned, failure, nowMs))
  if (!isEquivalent(status, rs.status)) await writer.updateStatus(kind.ref, { ...rs, status })
  if (failure) throw new Error(failure.message)
  return untilNextAvailableMs(rs, found.owned, nowMs)
}

/** Pods of all ReplicaSets with the same controller, e.g. of one Deployment. */
function relatedPods<T extends ReplicaOwner>(sets: Informer<T>, rs: T, pods: OwnedPods): Pod[] {
  const owner = controllerOf(rs)
  const related = sets
    .list(namespaceOf(rs))
    .filter((other) => other === rs || (owner && controllerOf(other)?.uid === owner.uid))
  return related.flatMap((other) => pods.of(other))
}

async function createPods(
  ref: ResourceRef,
  rs: ReplicaOwner,
  count: number,
  writer: Writer,
): Promise<ReplicaFailure | undefined> {
  const template = rs.spec?.template
  if (!template) return undefined
  const { error } = await slowStart(count, async () => {
    const pod = await writer.create(podsRef, podFromTemplate(template, ref, rs))
    writer.event(rs, 'Normal', 'SuccessfulCreate', `Created pod: ${nameOf(pod)}`)
  })
  if (error === undefined || isNamespaceTerminating(error)) return undefined
  const message = messageOf(error)
  writer.event(rs, 'Warning', 'FailedCreate', `Error creating: ${message}`)
  return { reason: 'FailedCreate', message }
}

async function deletePods(rs: ReplicaOwner, remove: Pod[], writer: Writer): Promise<ReplicaFailure | undefined> {
  const results = await Promise.allSettled(
    remove.map(async (pod) => {
      await writer.delete(podsRef, pod)
      writer.event(rs, 'Normal', 'SuccessfulDelete', `Deleted pod: ${nameOf(pod)}`)
    }),
  )
  const failed = results.find((result) => result.status === 'rejected')
  if (!failed) return undefined
  const message = messageOf(failed.reason)
  writer.event(rs, 'Warning', 'FailedDelete', `Error deleting: ${message}`)
  return { reason: 'FailedDelete', message: `unable to delete pods: ${message}` }
}
