import type { Informer } from '../../../../api/client/informer.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import {
  controllerrevisions,
  namespaces,
  nodes,
  persistentvolumeclaims,
  pods as podsRef,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import type { ControllerRevision, StatefulSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type NextImagesCondition, nextImagesOf } from '../../../../api/schema/next-images.ts'
import { adoptAndRelease } from '../../controller-runtime/adoption.ts'
import { BoundWorkloads } from '../../controller-runtime/bound-workloads.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../../controller-runtime/controller.ts'
import { imageWait, imageWaitRecheckMs, withImageWait } from '../../controller-runtime/image-wait.ts'
import { OwnedPods } from '../../controller-runtime/owned-pods.ts'
import { isNamespaceTerminating, messageOf, type Writer } from '../../controller-runtime/writer.ts'
import { claimObjects } from '../../object/controller-ref.ts'
import { isEquivalent } from '../../object/equal.ts'
import { controllerOf, isDeleting, keyFor, keyOf, nameOf, namespaceOf } from '../../object/meta.ts'
import { revisionFor, surplusRevisions } from '../../object/revision.ts'
import { labelPredicate } from '../../object/selector.ts'
import { firstOrdinal, ordinalOf, replicasOf, revisionNameOf } from './identity.ts'
import { isSameButForRestart } from './restart.ts'
import { planStatefulSet, type Step } from './statefulset.ts'

/** On a branch: reads the last known state of main. */
export type PodOnMain = (namespace: string, name: string) => Pod | undefined

interface Scope {
  context: ControlContext
  podOnMain: PodOnMain | undefined
  sets: Informer<StatefulSet>
  pods: OwnedPods
  claims: Informer<PersistentVolumeClaim>
  revisions: Informer<ControllerRevision>
}

/** Source: k8s.io/kubernetes/pkg/controller/statefulset/stateful_set.go. */
export function statefulSetController(context: ControlContext, podOnMain?: PodOnMain): ControllerDefinition {
  const { informers } = context
  const scope: Scope = {
    context,
    podOnMain,
    sets: informers.of(statefulsets),
    pods: new OwnedPods(informers),
    claims: informers.of(persistentvolumeclaims),
    revisions: informers.of(controllerrevisions),
  }
  const keysOfPod = (pod: Pod) => {
    const controller = controllerOf(pod)
    if (controller) return controller.kind === 'StatefulSet' ? [keyFor(namespaceOf(pod), controller.name)] : []
    const matching = scope.sets.list(namespaceOf(pod)).filter((set) => isMember(set, pod))
    return matching.map(keyOf)
  }
  /** The sets that may wait for the end of a claim, to make another of its name. */
  const keysOfClaim = (claimObjects: PersistentVolumeClaim) => {
    const isOf = (set: StatefulSet) =>
      set.spec?.volumeClaimTemplates?.some((template) =>
        nameOf(claimObjects).startsWith(`${nameOf(template)}-${nameOf(set)}-`),
      )
    return scope.sets.list(namespaceOf(claimObjects)).filter(isOf).map(keyOf)
  }
  return {
    name: 'statefulset-controller',
    watches: [
      watch(statefulsets, (set: StatefulSet) => [keyOf(set)]),
      watch(podsRef, keysOfPod),
      { ...watch(persistentvolumeclaims, keysOfClaim), added: () => [] },
      reads(controllerrevisions),
      reads(namespaces),
      reads(nodes),
    ],
    reconcile: (key, writer) => reconcile(scope, key, writer),
  }
}

function isMember(set: StatefulSet, pod: Pod): boolean {
  return ordinalOf(set, pod) >= 0 && labelPredicate(set.spec?.selector)(pod.metadata?.labels)
}

async function reconcile(scope: Scope, key: string, writer: Writer): Promise<number | undefined> {
  const { context } = scope
  const set = scope.sets.get(key)
  const { branch } = context
  if (!set || (branch && !new BoundWorkloads(context).isLogged(set))) return undefined
  const namespace = namespaceOf(set)
  const matches = labelPredicate(set.spec?.selector)
  const named = scope.pods.claimable(set).filter((pod) => ordinalOf(set, pod) >= 0 || controllerOf(pod))
  const found = claimObjects(set, matches, named)
  if (await adoptAndRelease(context, writer, statefulsets, set, podsRef, found)) return 1
  const history = claimObjects(set, matches, scope.revisions.list(namespace)).owned
  const revisions = await syncRevisions(scope, set, history, writer)
  if (!revisions) return 1
  const { currentRevision, updateRevision } = revisions
  const revisionOf = (pod: Pod) => [updateRevision, ...history].find((one) => nameOf(one) === revisionNameOf(pod))
  const isUpToDate = (revision?: ControllerRevision) => isSameButForRestart(revision?.data, updateRevision.data)
  const isRestart = branch && [currentRevision, ...found.owned.map(revisionOf)].every(isUpToDate)
  const revisionOnMain = (name: string) => {
    const pod = scope.podOnMain?.(namespace, name)
    const revision = pod && revisionOf(pod)
    return isRestart && isUpToDate(revision) ? undefined : revision
  }
  // A branch never changes the images of a StatefulSet, so it keeps main's decision.
  const wait = branch ? nextImagesOf(set) : waitOf(context, set, found.owned, revisions)
  const plan = planStatefulSet({
    isWaiting: wait !== undefined,
    revisionOnMain: branch && revisionOnMain,
    isRestart,
    set,
    pods: found.owned,
    claimOf: (name) => scope.claims.get(keyFor(namespace, name)),
    currentRevision,
    updateRevision,
    nowMs: context.clock.nowMs(),
  })
  try {
    for (const step of plan.steps) await take(set, step, writer)
  } finally {
    const status = withImageWait(set, plan.status, wait, writer)
    if (!isEquivalent(status, set.status)) await writer.updateStatus(statefulsets, { ...set, status })
  }
  if (branch) return plan.checkAfterMs
  const inUse = new Set([nameOf(currentRevision), nameOf(updateRevision), ...found.owned.map(revisionNameOf)])
  const limit = set.spec?.revisionHistoryLimit ?? 10
  for (const old of surplusRevisions(history, (revision) => inUse.has(nameOf(revision)), limit)) {
    await writer.delete(controllerrevisions, old)
  }
  return plan.checkAfterMs ?? (wait && imageWaitRecheckMs)
}

interface Revisions {
  currentRevision: ControllerRevision
  updateRevision: ControllerRevision
}

/** Only an update that has replaced no pod waits. Otherwise a replaced pod could return to an older version than its data has. */
function waitOf(
  context: ControlContext,
  set: StatefulSet,
  pods: readonly Pod[],
  { currentRevision, updateRevision }: Revisions,
): NextImagesCondition | undefined {
  const { type = 'RollingUpdate', rollingUpdate } = set.spec?.updateStrategy ?? {}
  const partition = rollingUpdate?.partition ?? 0
  const isUpdating = type === 'RollingUpdate' && partition < replicasOf(set)
  const before = (currentRevision.data as StatefulSet | undefined)?.spec?.template?.spec
  if (!isUpdating || !before || nameOf(currentRevision) === nameOf(updateRevision)) return undefined
  if (pods.some((pod) => revisionNameOf(pod) !== nameOf(currentRevision))) return undefined
  const replaced = pods.filter((pod) => ordinalOf(set, pod) >= firstOrdinal(set) + partition)
  return imageWait(context, set, before, replaced)
}

/** undefined: a name was taken, and the set is looked at again with another collision count. */
async function syncRevisions(
  { context }: Scope,
  set: StatefulSet,
  history: ControllerRevision[],
  writer: Writer,
): Promise<Revisions | undefined> {
  const made = revisionFor(statefulsets, set, set.spec!.template, history, set.status?.collisionCount)
  let updateRevision = made.revision
  if (!isDeleting(set)) {
    if (made.isRenumbered) updateRevision = await writer.update(controllerrevisions, made.revision)
    if (made.isNew) {
      try {
        updateRevision = await writer.create(controllerrevisions, made.revision)
      } catch (error) {
        if (isNamespaceTerminating(error)) return { currentRevision: updateRevision, updateRevision }
        if (!isReason(error, 'AlreadyExists')) throw error
        const taken = await context.client.resource(controllerrevisions, namespaceOf(set)).get(nameOf(made.revision))
        if (!isEqualJson(taken.data, made.revision.data)) {
          const collisionCount = (set.status?.collisionCount ?? 0) + 1
          await writer.updateStatus(statefulsets, { ...set, status: { replicas: 0, ...set.status, collisionCount } })
          return undefined
        }
        updateRevision = taken
      }
    }
  }
  const current = history.find((revision) => nameOf(revision) === set.status?.currentRevision)
  return { currentRevision: current ?? updateRevision, updateRevision }
}

/** Source: stateful_pod_control.go, recordPodEvent and recordClaimEvent. */
async function take(set: StatefulSet, step: Step, writer: Writer): Promise<void> {
  const where = `StatefulSet ${nameOf(set)}`
  const tell = async (verb: 'Create' | 'Update' | 'Delete', podName: string, write: Promise<unknown>) => {
    try {
      await write
      writer.event(set, 'Normal', `Successful${verb}`, `${verb} Pod ${podName} in ${where} successful`)
    } catch (error) {
      if (isNamespaceTerminating(error)) return
      writer.event(
        set,
        'Warning',
        `Failed${verb}`,
        `${verb} Pod ${podName} in ${where} failed error: ${messageOf(error)}`,
      )
      throw error
    }
  }
  switch (step.kind) {
    case 'create claim': {
      const name = nameOf(step.claim)
      try {
        await writer.create(persistentvolumeclaims, step.claim)
        const message = `Create Claim ${name} Pod ${step.podName} in ${where} success`
        writer.event(set, 'Normal', 'SuccessfulCreate', message)
      } catch (error) {
        if (isReason(error, 'AlreadyExists') || isNamespaceTerminating(error)) return
        const message = `Create Claim ${name} for Pod ${step.podName} in ${where} failed error: ${messageOf(error)}`
        writer.event(set, 'Warning', 'FailedCreate', message)
        throw error
      }
      return
    }
    case 'create pod':
      return tell('Create', nameOf(step.pod), writer.create(podsRef, step.pod))
    case 'update claim': {
      const write = writer.update(persistentvolumeclaims, step.claim)
      return step.podName ? tell('Update', step.podName, write) : void (await write)
    }
    case 'update pod':
      return tell('Update', nameOf(step.pod), writer.update(podsRef, step.pod))
    case 'delete pod':
      return tell('Delete', nameOf(step.pod), writer.delete(podsRef, step.pod))
  }
}
