import type { Informer } from '../../../../api/client/informer.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { deployments, namespaces, pods as podsRef, replicasets } from '../../../../api/schema/generated/resources.ts'
import type { Deployment, ReplicaSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type NextImagesCondition, nextImagesOf } from '../../../../api/schema/next-images.ts'
import { adoptAndRelease } from '../../controller-runtime/adoption.ts'
import { AwayPods } from '../../controller-runtime/away-pods.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, type Watch, watch } from '../../controller-runtime/controller.ts'
import { imageWait, imageWaitRecheckMs, withImageWait } from '../../controller-runtime/image-wait.ts'
import { OwnedPods } from '../../controller-runtime/owned-pods.ts'
import { isNamespaceTerminating, messageOf, type Writer } from '../../controller-runtime/writer.ts'
import { claimObjects } from '../../object/controller-ref.ts'
import { isEquivalent } from '../../object/equal.ts'
import { isFailedOver } from '../../object/failed-over.ts'
import { controllerOf, isControlledBy, keyFor, keyOf, nameOf, namespaceOf, withMetadata } from '../../object/meta.ts'
import { isActive } from '../../object/pod.ts'
import { labelPredicate, selectsEverything } from '../../object/selector.ts'
import { findNewReplicaSet, isRolling, isScaledUp } from './replica-sets.ts'
import type { DeploymentPlan } from './rollout.ts'
import { planShare } from './share.ts'
import { withFailure } from './status.ts'
import { unboundReplicasOf } from './unbound-replicas.ts'

interface Scope {
  context: ControlContext
  deployments: Informer<Deployment>
  sets: Informer<ReplicaSet>
  pods: OwnedPods
  away: AwayPods
}

/** Source: k8s.io/kubernetes/pkg/controller/deployment/deployment_controller.go. */
export function deploymentController(context: ControlContext): ControllerDefinition {
  const { informers } = context
  const scope: Scope = {
    context,
    deployments: informers.of(deployments),
    sets: informers.of(replicasets),
    pods: new OwnedPods(informers),
    away: new AwayPods(informers),
  }
  return {
    name: 'deployment-controller',
    watches: [
      watch(deployments, (deployment: Deployment) => [keyOf(deployment)]),
      watch(replicasets, (rs: ReplicaSet) => keysOfReplicaSet(scope, rs)),
      podWatch(scope),
      ...scope.away.watches((pod) => keysOfPod(scope, pod)),
    ],
    reconcile: (key, writer) => reconcile(scope, key, writer),
  }
}

/** A Recreate waits for its nodes' images and for the end of pods, and the number of away pods determines this side's share. */
function podWatch(scope: Scope): Watch {
  const isAway = (pod: Pod) => scope.away.has(pod) && isActive(pod)
  const recreates = (key: string) => scope.deployments.get(key)?.spec?.strategy?.type === 'Recreate'
  const essenceOf = (pod: Pod) => [isAway(pod), isFailedOver(pod), nextImagesOf(pod)]
  return {
    ref: podsRef,
    added: (pod: Pod) => (isAway(pod) ? keysOfPod(scope, pod) : []),
    updated: (previous: Pod, pod: Pod) =>
      Bun.deepEquals(essenceOf(previous), essenceOf(pod)) ? [] : keysOfPod(scope, pod),
    deleted: (pod: Pod) => keysOfPod(scope, pod).filter((key) => isAway(pod) || recreates(key)),
  }
}

function keysOfReplicaSet(scope: Scope, rs: ReplicaSet): string[] {
  const controller = controllerOf(rs)
  if (controller) return controller.kind === 'Deployment' ? [keyFor(namespaceOf(rs), controller.name)] : []
  return scope.deployments
    .list(namespaceOf(rs))
    .filter((deployment) => labelPredicate(deployment.spec?.selector)(rs.metadata?.labels))
    .map(keyOf)
}

function keysOfPod(scope: Scope, pod: Pod): string[] {
  const controller = controllerOf(pod)
  if (controller?.kind !== 'ReplicaSet') return []
  const rs = scope.sets.get(keyFor(namespaceOf(pod), controller.name))
  const owner = rs && controllerOf(rs)
  return owner?.kind === 'Deployment' ? [keyFor(namespaceOf(pod), owner.name)] : []
}

async function reconcile(scope: Scope, key: string, writer: Writer): Promise<number | undefined> {
  const { context, away } = scope
  const { branch, informers } = context
  const deployment = scope.deployments.get(key)
  if (!deployment || (branch && !away.isInAutonomousNamespace(deployment))) return undefined
  const namespace = namespaceOf(deployment)
  if (selectsEverything(deployment.spec?.selector)) {
    const message = 'This deployment is selecting all pods. A non-empty selector is required.'
    writer.event(deployment, 'Warning', 'SelectingAll', message)
    await writeStatus(writer, deployment, { ...deployment.status, observedGeneration: deployment.metadata?.generation })
    return undefined
  }
  const found = claimObjects(deployment, labelPredicate(deployment.spec?.selector), scope.sets.list(namespace))
  const podsOf = (rs: ReplicaSet) => scope.pods.of(rs)
  const unbound = branch ? unboundReplicasOf(deployment, informers.of(namespaces).get(namespace), branch.site) : 0
  const wait = waitOf(scope, deployment, found.owned)
  // Planned before the first await, so that the ReplicaSets and their pods are of one revision.
  const plan = planShare(
    deployment,
    found.owned,
    { podsOf, isAway: away.has, unbound, isOnMain: !branch, isWaiting: wait !== undefined },
    context.clock.nowMs(),
  )
  if (await adoptAndRelease(context, writer, deployments, deployment, replicasets, found)) return 1
  if (!(await createReplicaSet(scope, deployment, plan, writer))) return undefined
  for (const rs of plan.update) await writer.update(replicasets, rs)
  for (const rs of plan.remove) await writer.delete(replicasets, rs)
  for (const message of plan.events) writer.event(deployment, 'Normal', 'ScalingReplicaSet', message)
  const { annotations } = plan
  const status = withImageWait(deployment, plan.status, wait, writer)
  // Annotations may be written with the status of a Deployment: one write for both.
  if (annotations) await writer.updateStatus(deployments, { ...withMetadata(deployment, { annotations }), status })
  else await writeStatus(writer, deployment, status)
  return wait ? Math.min(plan.checkAfterMs ?? imageWaitRecheckMs, imageWaitRecheckMs) : plan.checkAfterMs
}

function waitOf(scope: Scope, deployment: Deployment, sets: readonly ReplicaSet[]): NextImagesCondition | undefined {
  if (isRolling(deployment) || deployment.spec?.paused) return undefined
  const [running, ...others] = sets.filter(isScaledUp)
  if (!running || others.length > 0 || running === findNewReplicaSet(deployment, sets)) return undefined
  return imageWait(scope.context, deployment, running.spec!.template!.spec!, scope.pods.of(running))
}

async function writeStatus(writer: Writer, deployment: Deployment, status: Deployment['status']): Promise<void> {
  if (!isEquivalent(status, deployment.status)) await writer.updateStatus(deployments, { ...deployment, status })
}

/** False when the sync ends here: the name is taken by a ReplicaSet of another template, or the namespace goes. */
async function createReplicaSet(
  scope: Scope,
  deployment: Deployment,
  plan: DeploymentPlan,
  writer: Writer,
): Promise<boolean> {
  if (!plan.create) return true
  try {
    await writer.create(replicasets, plan.create)
    return true
  } catch (error) {
    if (isNamespaceTerminating(error)) return false
    if (!isReason(error, 'AlreadyExists')) {
      const [reason, name] = ['ReplicaSetCreateError', nameOf(plan.create)]
      const message = `Failed to create new replica set "${name}": ${messageOf(error)}`
      writer.event(deployment, 'Warning', reason, message)
      const status = withFailure(deployment, reason, message, scope.context.clock.nowMs())
      await writeStatus(writer, deployment, status)
      throw error
    }
  }
  const { client } = scope.context
  const existing = await client.resource(replicasets, namespaceOf(deployment)).get(nameOf(plan.create))
  if (isControlledBy(existing, deployment) && findNewReplicaSet(deployment, [existing])) return true
  const collisionCount = (deployment.status?.collisionCount ?? 0) + 1
  await writeStatus(writer, deployment, { ...deployment.status, collisionCount })
  return false
}
