import type { Informer } from '../../../../api/client/informer.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import {
  controllerrevisions,
  daemonsets,
  namespaces,
  nodes as nodesRef,
  pods as podsRef,
} from '../../../../api/schema/generated/resources.ts'
import type { ControllerRevision, DaemonSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { confinedToSite } from '../../../../api/schema/site-pod.ts'
import { adoptAndRelease } from '../../controller-runtime/adoption.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../../controller-runtime/controller.ts'
import { OwnedPods } from '../../controller-runtime/owned-pods.ts'
import { isNamespaceTerminating, messageOf, slowStart, type Writer } from '../../controller-runtime/writer.ts'
import { claimObjects } from '../../object/controller-ref.ts'
import { isEquivalent } from '../../object/equal.ts'
import { controllerOf, isDeleting, keyFor, keyOf, nameOf, namespaceOf, uidOf, withMetadata } from '../../object/meta.ts'
import { phaseOf } from '../../object/pod.ts'
import { podFromTemplate } from '../../object/pod-template.ts'
import { hashOf, revisionFor, revisionHashLabel, surplusRevisions } from '../../object/revision.ts'
import { labelPredicate, selectsEverything } from '../../object/selector.ts'
import { type DaemonSetPlan, type Failure, planDaemonSet } from './daemonset.ts'
import { daemonPodSpec } from './placement.ts'

interface Scope {
  context: ControlContext
  sets: Informer<DaemonSet>
  pods: OwnedPods
  nodes: Informer<Node>
  revisions: Informer<ControllerRevision>
  /** By the set's uid, then by node. */
  failures: Map<string, Map<string, Failure>>
}

/** Source: k8s.io/kubernetes/pkg/controller/daemon/daemon_controller.go. */
export function daemonSetController(context: ControlContext): ControllerDefinition {
  const { informers } = context
  const scope: Scope = {
    context,
    sets: informers.of(daemonsets),
    pods: new OwnedPods(informers),
    nodes: informers.of(nodesRef),
    revisions: informers.of(controllerrevisions),
    failures: new Map(),
  }
  const keysOfPod = (pod: Pod) => {
    const controller = controllerOf(pod)
    if (controller) return controller.kind === 'DaemonSet' ? [keyFor(namespaceOf(pod), controller.name)] : []
    const all = scope.sets.list(namespaceOf(pod))
    return all.filter((set) => labelPredicate(set.spec?.selector)(pod.metadata?.labels)).map(keyOf)
  }
  const everySet = () => scope.sets.list().map(keyOf)
  return {
    name: 'daemonset-controller',
    account: 'daemon-set-controller',
    watches: [
      watch(daemonsets, (set: DaemonSet) => [keyOf(set)]),
      watch(podsRef, keysOfPod),
      {
        ref: nodesRef,
        added: everySet,
        updated: (previous, node) => (isOther(previous as Node, node as Node) ? everySet() : []),
        deleted: everySet,
      },
      watch(namespaces, (namespace) => scope.sets.list(nameOf(namespace)).map(keyOf)),
      reads(controllerrevisions),
    ],
    reconcile: (key, writer) => reconcile(scope, key, writer),
  }
}

function isOther(previous: Node, node: Node): boolean {
  return !(
    isEqualJson(previous.metadata?.labels, node.metadata?.labels) &&
    isEqualJson(previous.spec?.taints, node.spec?.taints)
  )
}

async function reconcile(scope: Scope, key: string, writer: Writer): Promise<number | undefined> {
  const { context } = scope
  const set = scope.sets.get(key)
  if (!set) return undefined
  if (selectsEverything(set.spec?.selector)) {
    const message = 'This daemon set is selecting all pods. A non-empty selector is required.'
    writer.event(set, 'Warning', 'SelectingAll', message)
    return undefined
  }
  const namespace = namespaceOf(set)
  const matches = labelPredicate(set.spec?.selector)
  const found = claimObjects(set, matches, scope.pods.claimable(set))
  if (await adoptAndRelease(context, writer, daemonsets, set, podsRef, found)) return 1
  const history = claimObjects(set, matches, scope.revisions.list(namespace)).owned
  const updateHash = await syncRevision(scope, set, history, writer)
  if (updateHash === undefined) return 1
  const failures = scope.failures.get(uidOf(set)) ?? new Map<string, Failure>()
  scope.failures.set(uidOf(set), failures)
  const nowMs = context.clock.nowMs()
  const site = boundSiteOf(context.informers.of(namespaces).get(namespace))
  const plan = planDaemonSet({
    set: asAdmitted(set, site),
    nodes: scope.nodes.list(),
    pods: found.owned,
    updateHash,
    failures,
    nowMs,
  })
  const error = await carryOut(set, plan, updateHash, writer)
  if (!isEquivalent(plan.status, set.status)) await writer.updateStatus(daemonsets, { ...set, status: plan.status })
  const inUse = new Set([updateHash, ...found.owned.map((pod) => pod.metadata?.labels?.[revisionHashLabel])])
  const limit = set.spec?.revisionHistoryLimit ?? 10
  for (const old of surplusRevisions(history, (revision) => inUse.has(hashOf(revision)), limit)) {
    await writer.delete(controllerrevisions, old)
  }
  if (isDeleting(set)) scope.failures.delete(uidOf(set))
  if (error !== undefined) throw error
  return plan.checkAfterMs
}

/** The set with the template that admission makes of its pods. */
function asAdmitted(set: DaemonSet, boundSite: string | undefined): DaemonSet {
  if (boundSite === undefined) return set
  const { template } = set.spec!
  return { ...set, spec: { ...set.spec!, template: { ...template, spec: confinedToSite(template.spec!, boundSite) } } }
}

/** The hash of the present template; undefined when its name was taken and the set is looked at again. */
async function syncRevision(
  { context }: Scope,
  set: DaemonSet,
  history: ControllerRevision[],
  writer: Writer,
): Promise<string | undefined> {
  const made = revisionFor(daemonsets, set, set.spec!.template, history, set.status?.collisionCount)
  if (isDeleting(set)) return hashOf(made.revision)
  // Clients find the pods of a revision by the label that both have; those of older releases lack it.
  const isLabelled = made.revision.metadata?.labels?.[revisionHashLabel] !== undefined
  const labels = { ...made.revision.metadata?.labels, [revisionHashLabel]: hashOf(made.revision) }
  made.revision = withMetadata(made.revision, { labels })
  if (made.isRenumbered || !(made.isNew || isLabelled)) await writer.update(controllerrevisions, made.revision)
  if (!made.isNew) return hashOf(made.revision)
  try {
    await writer.create(controllerrevisions, made.revision)
  } catch (error) {
    if (isNamespaceTerminating(error)) return hashOf(made.revision)
    if (!isReason(error, 'AlreadyExists')) throw error
    const taken = await context.client.resource(controllerrevisions, namespaceOf(set)).get(nameOf(made.revision))
    if (isEqualJson(taken.data, made.revision.data)) return hashOf(made.revision)
    const collisionCount = (set.status?.collisionCount ?? 0) + 1
    await writer.updateStatus(daemonsets, { ...set, status: { ...emptyStatus, ...set.status, collisionCount } })
    return undefined
  }
  return hashOf(made.revision)
}

/** Of a DaemonSet: how often its template was changed. The API server keeps it. */
const generationAnnotation = 'deprecated.daemonset.template.generation'
const generationLabel = 'pod-template-generation'

/** Source: pkg/controller/daemon/util/daemonset_util.go, CreatePodTemplate. */
function podOf(set: DaemonSet, hash: string, nodeName: string): Pod {
  const pod = podFromTemplate(set.spec!.template, daemonsets, set)
  const generation = set.metadata?.annotations?.[generationAnnotation]
  const labels: Record<string, string> = { ...pod.metadata!.labels, [revisionHashLabel]: hash }
  if (generation !== undefined) labels[generationLabel] = generation
  return { ...withMetadata(pod, { labels }), spec: daemonPodSpec(pod.spec!, nodeName) }
}

const emptyStatus = { currentNumberScheduled: 0, numberMisscheduled: 0, desiredNumberScheduled: 0, numberReady: 0 }

function sayEnded(set: DaemonSet, pod: Pod, writer: Writer): void {
  const where = `daemon pod ${keyOf(pod)} on node ${pod.spec?.nodeName}`
  if (phaseOf(pod) === 'Failed') {
    writer.event(set, 'Warning', 'FailedDaemonPod', `Found failed ${where}, will try to kill it`)
  } else writer.event(set, 'Normal', 'SucceededDaemonPod', `Found succeeded ${where}, will try to delete it`)
}

/** The first error, after all was tried. */
async function carryOut(set: DaemonSet, plan: DaemonSetPlan, hash: string, writer: Writer): Promise<unknown> {
  const created = await slowStart(plan.create.length, async (i) => {
    const made = await writer.create(podsRef, podOf(set, hash, plan.create[i]!))
    writer.event(set, 'Normal', 'SuccessfulCreate', `Created pod: ${nameOf(made)}`)
  })
  const isGoing = created.error !== undefined && isNamespaceTerminating(created.error)
  if (created.error !== undefined && !isGoing) {
    writer.event(set, 'Warning', 'FailedCreate', `Error creating: ${messageOf(created.error)}`)
  }
  const removed = await Promise.allSettled(
    plan.remove.map(async (pod) => {
      if (plan.ended.has(uidOf(pod))) sayEnded(set, pod, writer)
      await writer.delete(podsRef, pod)
      writer.event(set, 'Normal', 'SuccessfulDelete', `Deleted pod: ${nameOf(pod)}`)
    }),
  )
  if (created.error !== undefined && !isGoing) return created.error
  return removed.find((result) => result.status === 'rejected')?.reason
}
