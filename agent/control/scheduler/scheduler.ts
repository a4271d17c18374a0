import type { Informer } from '../../../api/client/informer.ts'
import { isReason } from '../../../api/object/api-error.ts'
import { isEqualJson } from '../../../api/object/json-value.ts'
import { verdictOf } from '../../../api/object/site.ts'
import {
  namespaces,
  nodes as nodesRef,
  poddisruptionbudgets,
  pods as podsRef,
} from '../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext, Runnable } from '../controller-runtime/context.ts'
import { isSameFence } from '../object/fencing.ts'
import { isDeleting, keyOf, nameOf, namespaceOf, uidOf } from '../object/meta.ts'
import { isFinished, podCondition } from '../object/pod.ts'
import { branchRefusal, noPreemption } from './branch-limits.ts'
import { SchedulerCache } from './cache.ts'
import { type Decision, decide } from './decision.ts'
import { DeviceClaims } from './device/device-claims.ts'
import { chooseVolumes, type VolumeChoice, waitingClaims } from './filter/volume.ts'
import { explainNoFit } from './fit-error.ts'
import { recordAttempt, timedDecision } from './metrics.ts'
import { type PodInfo, podInfo } from './model/node-info.ts'
import { requestsLess } from './model/resources.ts'
import { isOtherPlace } from './node-change.ts'
import { normalWaitMs } from './normal-wait.ts'
import { component, PodWriter, schedulerName, settle } from './pod-writer.ts'
import { preempt } from './preemption.ts'
import { type ClusterEvent, SchedulingQueue } from './queue.ts'
import { storageResources, storageView } from './storage-view.ts'
import { bindVolumes } from './volume-binder.ts'
import { followVolumes, planMove, requestMove, waitForMove } from './volume-move.ts'

/** Bindings under way at once; further decisions wait. */
const maxBindings = 64
/** The longest that the loop keeps the thread from others. */
const sliceMs = 5
const forgottenCheckMs = 30_000

/** Runs the scheduler: takes cluster events, makes decisions, and binds each pod. */
export class Scheduler implements Runnable {
  readonly name = component
  readonly #context: ControlContext
  readonly #pods: Informer<Pod>
  readonly #cluster: SchedulerCache
  readonly #devices: DeviceClaims
  readonly #writer: PodWriter
  readonly #queue = new SchedulingQueue()
  #bindings = new Set<Promise<void>>()
  /** Bindings that wait for volumes first. */
  #waiting = new Set<Promise<void>>()
  #start = 0
  #stop = new AbortController()
  #isStopped = true
  #isScheduled = false
  #timer: ReturnType<typeof setTimeout> | undefined
  #forgottenTimer: ReturnType<typeof setInterval> | undefined

  constructor(context: ControlContext) {
    const client = context.client.as('system:kube-scheduler')
    this.#context = { ...context, client, log: context.log.child('scheduler') }
    const { informers } = context
    this.#pods = informers.of(podsRef)
    this.#writer = new PodWriter(this.#context)
    const namespaceInformer = informers.of(namespaces)
    const budgets = informers.of(poddisruptionbudgets)
    this.#devices = new DeviceClaims(this.#context, this.#stop.signal, () => this.#happened('devices changed'))
    this.#cluster = new SchedulerCache({
      deviceNeeds: (pod) => this.#devices.needsOf(pod),
      labelsOfNamespace: (name) => namespaceInformer.get(name)?.metadata?.labels ?? {},
      budgets: (namespace) => budgets.list(namespace),
      storage: storageView(informers),
    })
  }

  async start(): Promise<void> {
    const { informers } = this.#context
    const others = [namespaces, ...storageResources, poddisruptionbudgets]
    const all = [podsRef, nodesRef, ...others].map((ref) => informers.of(ref as typeof podsRef))
    await Promise.all(all.map((informer) => informer.synced()))
    await this.#devices.start()
    if (this.#stop.signal.aborted) return
    this.#isStopped = false
    informers.of(nodesRef).addHandler({
      added: (node) => {
        this.#setNode(node)
        this.#happened('node added')
      },
      updated: (previous, node) => {
        this.#setNode(node)
        if ((verdictOf(previous) && !verdictOf(node)) || !isSameFence(previous, node)) this.#happened('node added')
        if (isOtherPlace(previous, node)) this.#happened('node updated')
      },
      deleted: (node) => this.#cluster.deleteNode(nameOf(node)),
    })
    this.#pods.addHandler({
      added: (pod) => this.#podChanged(undefined, pod),
      updated: (previous, pod) => this.#podChanged(previous, pod),
      deleted: (pod) => this.#podGone(pod),
    })
    informers.of(namespaces).addHandler({ updated: () => this.#happened('namespace updated') })
    for (const ref of storageResources) {
      const changed = () => this.#happened('storage changed')
      informers.of(ref as typeof podsRef).addHandler({ added: changed, updated: changed, deleted: changed })
    }
    followVolumes(informers, (isMeant) => {
      this.#queue.hurry(isMeant, this.#nowMs())
      this.#wake()
    })
    this.#forgottenTimer = setInterval(() => {
      this.#queue.wakeForgotten(this.#nowMs())
      this.#wake()
    }, forgottenCheckMs)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#stop.abort()
    clearTimeout(this.#timer)
    clearInterval(this.#forgottenTimer)
    await Promise.allSettled([...this.#bindings, ...this.#waiting])
  }

  /** On a branch, only its members have no verdict. */
  #setNode(node: Node): void {
    if (this.#context.branch && verdictOf(node)) this.#cluster.deleteNode(nameOf(node))
    else this.#cluster.setNode(node)
  }

  #nowMs(): number {
    return this.#context.clock.monotonicMs()
  }

  #happened(event: ClusterEvent): void {
    this.#queue.happened(event, this.#nowMs())
    this.#wake()
  }

  #podChanged(previous: Pod | undefined, pod: Pod): void {
    const uid = uidOf(pod)
    if (isFinished(pod)) {
      this.#podGone(pod)
      return
    }
    if (pod.spec?.nodeName) {
      this.#queue.delete(uid)
      const wasThere = previous?.spec?.nodeName !== undefined
      this.#cluster.setPod(pod)
      if (!wasThere) this.#happened('pod added')
      else if (
        !isEqualJson(previous.metadata?.labels, pod.metadata?.labels) ||
        isDeleting(pod) !== isDeleting(previous)
      ) {
        this.#happened('pod updated')
      }
      // It makes room as one that goes.
      if (wasThere && requestsLess(podInfo(previous).request, podInfo(pod).request)) this.#happened('pod deleted')
      return
    }
    if ((pod.spec?.schedulerName ?? schedulerName) !== schedulerName) return
    if (isDeleting(pod)) {
      this.#queue.delete(uid)
      this.#denominate(uid)
      return
    }
    if (this.#cluster.isAssumed(uid)) return
    this.#queue.set(pod, this.#nowMs())
    const nominated = pod.status?.nominatedNodeName
    if (nominated) this.#cluster.nominate(pod, nominated)
    else if (previous?.status?.nominatedNodeName) this.#denominate(uid)
    const isGated = (pod.spec?.schedulingGates?.length ?? 0) > 0
    if (isGated && podCondition(pod, 'PodScheduled')?.reason !== 'SchedulingGated') this.#sayGated(pod)
    this.#wake()
  }

  #podGone(pod: Pod): void {
    this.#queue.delete(uidOf(pod))
    this.#denominate(uidOf(pod))
    this.#cluster.deletePod(uidOf(pod))
    if (pod.spec?.nodeName) this.#happened('pod deleted')
  }

  /** Runs the loop after the present turn, so that events of one batch are seen together. */
  #wake(): void {
    if (this.#isScheduled || this.#isStopped) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#run()
    })
  }

  #run(): void {
    const beganMs = this.#nowMs()
    clearTimeout(this.#timer)
    while (!this.#isStopped && this.#bindings.size < maxBindings) {
      const nowMs = this.#nowMs()
      if (nowMs - beganMs > sliceMs) {
        this.#wake()
        return
      }
      const pod = this.#queue.take(nowMs)
      if (!pod) break
      this.#schedule(pod)
    }
    const nextMs = this.#queue.nextMs(this.#nowMs())
    // With all bindings taken the next one that ends goes on.
    if (nextMs !== undefined && nextMs > 0) this.#timer = setTimeout(() => this.#wake(), nextMs)
  }

  #schedule(pod: Pod): void {
    const info = podInfo(pod)
    this.#devices.consider(info, this.#cluster.nodes.length)
    const refused = this.#context.branch && branchRefusal(info, this.#cluster)
    const decision = refused ?? timedDecision(pod, () => decide(info, this.#cluster, this.#start))
    if (decision.kind === 'node') {
      this.#start = (this.#start + decision.looked) % Math.max(1, this.#cluster.nodes.length)
      const waiting = waitingClaims(info, this.#cluster)
      const { node } = this.#cluster.node(decision.node)!
      const volumes = waiting.length > 0 ? chooseVolumes(waiting, node, this.#cluster.storage) : undefined
      this.#cluster.assume(pod, decision.node)
      const devices = this.#devices.reserve(info, this.#cluster.node(decision.node)!)
      const { nominatedNodeName = decision.node } = pod.status ?? {}
      if (nominatedNodeName !== decision.node) this.#happened('pod deleted')
      // One that waits for volumes or devices can wait for minutes: it takes nobody's place.
      this.#track(this.#bind(pod, decision.node, volumes, devices), volumes || devices ? this.#waiting : this.#bindings)
    } else this.#track(this.#fail(info, decision))
  }

  #track(work: Promise<void>, among = this.#bindings): void {
    const tracked = work
      .catch((error) => {
        if (!this.#isStopped) this.#context.log.warn('a pod was not scheduled', { error: String(error) })
      })
      .finally(() => {
        among.delete(tracked)
        this.#wake()
      })
    among.add(tracked)
  }

  async #bind(pod: Pod, nodeName: string, volumes: VolumeChoice | undefined, devices?: Promise<void>): Promise<void> {
    const { client, events } = this.#context
    const [name, namespace, uid] = [nameOf(pod), namespaceOf(pod), uidOf(pod)]
    try {
      if (devices) await devices
      if (volumes && !(await bindVolumes(this.#context, pod, volumes, nodeName, this.#stop.signal)))
        return this.#retry(uid)
      const cause = pod.metadata?.resourceVersion
      const binding = { metadata: { name, namespace, uid }, target: { kind: 'Node', name: nodeName } }
      await client.resource(podsRef, namespace).createSubresource(name, 'binding', binding, { cause })
    } catch (error) {
      recordAttempt(pod, 'error')
      this.#retry(uid)
      // Gone, or bound by somebody else: the informer tells which.
      if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return
      const message = error instanceof Error ? error.message : String(error)
      if (!this.#isStopped)
        events.record({ object: pod, type: 'Warning', reason: 'FailedScheduling', message, component })
      throw error
    }
    this.#queue.delete(uid)
    recordAttempt(pod, 'scheduled')
    const message = `Successfully assigned ${keyOf(pod)} to ${nodeName}`
    events.record({ object: pod, type: 'Normal', reason: 'Scheduled', message, component })
  }

  #retry(uid: string): void {
    this.#cluster.forget(uid)
    this.#queue.retry(uid, this.#nowMs())
  }

  /** Makes room if lower pods are in the way, and says why the pod has to wait. */
  async #fail(info: PodInfo, decision: Decision & { kind: 'none' }): Promise<void> {
    const { pod } = info
    const { events, clock } = this.#context
    const move = this.#context.branch ? undefined : planMove(info, this.#cluster)
    if (move) this.#track(requestMove(this.#context, pod, move))
    const found = this.#context.branch
      ? noPreemption
      : move
        ? waitForMove(move)
        : preempt(info, this.#cluster, decision.rejections)
    const waitMs = normalWaitMs(info, this.#cluster, move !== undefined, clock.nowMs())
    this.#queue.fail(info.uid, decision.plugins, this.#nowMs(), waitMs)
    if (!this.#context.branch && this.#devices.needsOf(info)) this.#track(settle(this.#devices.giveBack(info)))
    const isHopeless = found.kind === 'none' && !found.isWaiting
    const nominated = found.kind === 'victims' ? found.node : isHopeless ? '' : undefined
    if (nominated) this.#cluster.nominate(pod, nominated)
    else if (nominated === '') this.#denominate(info.uid)
    const afterwards = found.kind === 'none' ? found.explanation : undefined
    const { rejections, refusal } = decision
    const message = explainNoFit(this.#cluster.nodes.length, rejections, refusal, afterwards)
    if (waitMs) events.record({ object: pod, type: 'Normal', reason: 'WaitingForNode', message, component })
    else events.record({ object: pod, type: 'Warning', reason: 'FailedScheduling', message, component })
    if (found.kind === 'victims') {
      await this.#writer.evict(pod, found.node, found.victims)
      // They may no longer fit there, and look for another place.
      const lower = this.#cluster.nominated(found.node).filter(({ priority }) => priority < info.priority)
      for (const other of lower) {
        this.#cluster.denominate(uidOf(other.pod))
        await this.#writer.clearNomination(other.pod)
      }
    }
    await this.#writer.setUnscheduled(pod, 'Unschedulable', message, nominated)
  }

  /** The room that was kept for the pod is others' again. */
  #denominate(uid: string): void {
    if (this.#cluster.denominate(uid)) this.#happened('pod deleted')
  }

  #sayGated(pod: Pod): void {
    const message = 'Scheduling is blocked due to non-empty scheduling gates'
    this.#track(this.#writer.setUnscheduled(pod, 'SchedulingGated', message, undefined))
  }
}
