import { timestamp } from '../../../api/object/time.ts'
import type { Pod, PodStatus } from '../../../api/schema/generated/types/core-v1.ts'
import { Backoff } from '../../../mesh/clock/backoff.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import { readUsers } from '../container-config/process-user.ts'
import { timedStep } from '../metrics/kubelet-metrics.ts'
import { allContainers, imageVolumePrefix, isAlive, newPodWorkerState, type PodRuntimeState } from '../model/state.ts'
import { isStatic } from '../model/static-pod.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { type KnownPodState, readPodState } from '../runtime/pod-state.ts'
import { readOnlyMountsOf } from '../volume/read-only-mounts.ts'
import type { PodReservation } from './admission/capacity.ts'
import { ContainerReporter } from './container-reporter.ts'
import { wasStopped } from './container-stopper.ts'
import type { PodContext } from './context/pod-context.ts'
import type { WorkerContext } from './context/worker-context.ts'
import { PodExecutor } from './executor.ts'
import { forgetOldImages } from './plan/image-change.ts'
import { undoInterruptedStarts } from './plan/interrupted-start.ts'
import { planPod } from './plan/plan.ts'
import { lostRunFailure } from './plan/restart.ts'
import {
  hasUpdatedVolumes,
  nextRefresh,
  type RefreshAction,
  type RefreshEvent,
  type VolumeRefresh,
} from './plan/volume-refresh.ts'
import { type PodNeighbors, PodResizer } from './resize/pod-resizer.ts'
import { StaticRecord } from './status/static-record.ts'
import { podStatus, type StatusInput } from './status/status.ts'
import { type PodRecord, StatusWriter } from './status/status-writer.ts'

/** Changes in the API refresh volumes at once; this interval covers tokens and missed events. */
const volumeRefreshMs = 60_000
const syncBackoff = { firstMs: 500, maxMs: 30_000 }
/** The worker plans again after each executed plan; more consecutive steps than this indicate a loop. */
const maxStepsAtOnce = 200
const unread: PodRuntimeState = { sandboxes: [], containers: [] }

/**
 * Reconciles one pod: reads the runtime's state, plans, executes, and repeats until nothing is left to do. Only this
 * worker acts on the pod. Each plan starts from a fresh read, so an agent killed between any two calls resumes
 * correctly.
 */
export class PodWorker {
  readonly uid: string
  readonly memory = newPodWorkerState()
  readonly #parts: WorkerContext
  readonly #writer: PodRecord
  readonly #executor: PodExecutor
  readonly #resizer: PodResizer
  readonly #known: KnownPodState = { containers: new Map(), ips: new Map() }
  readonly #reporter: ContainerReporter
  readonly #onForgotten: () => void
  #runtime: PodRuntimeState = unread
  #gone = false
  #forgotten = false
  #stopped = false
  #dirty = false
  /** Only the volume refresh is due, so the last runtime state is still valid. */
  #isAsRead = false
  #run: Promise<void> | undefined
  #timer: ReturnType<typeof setTimeout> | undefined
  readonly #backoff = new Backoff(syncBackoff)
  #refresh: VolumeRefresh = { state: 'unscheduled' }

  constructor(
    parts: WorkerContext,
    pod: Pod,
    options: { gone: boolean; forgotten: () => void; neighbors: PodNeighbors },
  ) {
    this.uid = pod.metadata!.uid!
    this.#parts = parts
    this.#gone = options.gone
    this.#onForgotten = options.forgotten
    const Writer = isStatic(pod) ? StaticRecord : StatusWriter
    this.#writer = new Writer(parts.client, pod, parts.log)
    const contextWith = (podNow: () => Pod): PodContext => {
      const podWorker = this
      return {
        parts,
        memory: this.memory,
        get pod() {
          return podNow()
        },
        get runtime() {
          return podWorker.#runtime
        },
        wake: () => this.wake(),
        event: (type, reason, message, container) => this.event(type, reason, message, container),
        forgotten: () => {
          this.#forgotten = true
        },
      }
    }
    this.#reporter = new ContainerReporter(contextWith(() => this.pod))
    this.#resizer = new PodResizer(
      contextWith(() => this.pod),
      options.neighbors,
    )
    this.#executor = new PodExecutor(
      contextWith(() => this.#resizer.sized),
      this.#resizer,
    )
  }

  get pod(): Pod {
    return this.#writer.pod
  }

  /** The runtime's state at the last read. */
  get runtime(): PodRuntimeState {
    return this.#runtime
  }

  /** The node resources that the pod holds; undefined once it holds none. */
  get claim(): PodReservation | undefined {
    const { phase } = this.pod.status ?? {}
    if (this.#gone || phase === 'Succeeded' || phase === 'Failed') return undefined
    const waitsSinceMs = this.memory.resize.pending?.sinceMs ?? Number.POSITIVE_INFINITY
    return { uid: this.uid, wanted: this.pod, allocated: this.#resizer.sized, waitsSinceMs }
  }

  get isGone(): boolean {
    return this.#gone
  }

  /** Whether a sandbox or a container ran at the last read. Undefined before the first read. */
  get isRunning(): boolean | undefined {
    const { sandboxes, containers } = this.#runtime
    return this.#runtime === unread ? undefined : sandboxes.some(({ ready }) => ready) || containers.some(isAlive)
  }

  /** No container runs, and none is being started. */
  get isIdle(): boolean {
    return !this.#run && this.#runtime !== unread && !this.#runtime.containers.some(isAlive)
  }

  observe(pod: Pod): void {
    const before = this.pod.metadata!
    const { labels, annotations } = pod.metadata!
    // An ephemeral container may mount a volume that was unused so far.
    const { ephemeralContainers = [] } = pod.spec!
    const added = ephemeralContainers.slice(this.pod.spec!.ephemeralContainers?.length ?? 0)
    if (added.some(({ volumeMounts }) => volumeMounts?.length)) this.memory.volumes = { state: 'none' }
    this.#writer.observe(pod)
    if (!Bun.deepEquals(before.labels, labels) || !Bun.deepEquals(before.annotations, annotations))
      this.refreshVolumes()
    this.wake()
  }

  /** Called when a source of the pod's volumes has changed. */
  refreshVolumes(): void {
    this.#advanceRefresh({ type: 'sourceChanged' })
    this.wake()
  }

  /** The record of a static pod; undefined for other pods. */
  get staticRecord(): StaticRecord | undefined {
    return this.#writer instanceof StaticRecord && !this.#gone ? this.#writer : undefined
  }

  /** The UID of the API object; for a static pod, that of its mirror pod. */
  get clusterUid(): string {
    return this.staticRecord?.shown?.metadata?.uid ?? this.uid
  }

  /** Sets or clears the mirror pod of this static pod. */
  show(mirror: Pod | undefined): void {
    const record = this.staticRecord
    const { shown } = record ?? {}
    if (record === undefined || (mirror ?? shown) === undefined) return
    if (shown && mirror?.metadata?.uid !== shown.metadata!.uid) this.#parts.podStatus(shown, undefined)
    record.show(mirror)
    this.wake()
  }

  /** Called when a static pod's manifest was removed or changed. */
  end(): void {
    const { pod } = this
    if (pod.metadata!.deletionTimestamp) return
    const deletionGracePeriodSeconds = pod.spec!.terminationGracePeriodSeconds ?? 30
    const deletionTimestamp = timestamp(this.#parts.clock.nowMs() + deletionGracePeriodSeconds * 1000)
    this.observe({ ...pod, metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds } })
  }

  /** The object is no longer in the API. */
  vanish(): void {
    this.#gone = true
    this.#writer.stop()
    this.wake()
  }

  /** Terminates the pod permanently with this message in its status. Does nothing if it is already terminating. */
  evict(message: string, { isDisruption = false } = {}): void {
    const { phase } = this.pod.status ?? {}
    const isEnding = this.#gone || this.pod.metadata!.deletionTimestamp || phase === 'Succeeded' || phase === 'Failed'
    if (isEnding || this.memory.podFailure !== undefined) return
    this.memory.podFailure = { reason: 'Evicted', message, isDisruption }
    this.event('Warning', 'Evicted', message)
    this.wake()
  }

  /** The pod was evicted and has not yet released all its resources. */
  get isEvicted(): boolean {
    return this.memory.podFailure?.reason === 'Evicted' && !this.memory.released
  }

  /** Removes a terminated pod's containers and logs. Resolves once they are gone. */
  async reclaim(): Promise<void> {
    const { phase } = this.pod.status ?? {}
    if (phase !== 'Succeeded' && phase !== 'Failed') return
    // A branch's statuses are not merged. Without its exited containers, the pod would run again on main.
    if (this.#parts.branch?.isOnBranch) return
    this.memory.isReclaimed = true
    this.wake()
    await this.#run
  }

  wake({ isAsRead = false } = {}): void {
    this.#isAsRead = isAsRead && !this.#dirty
    this.#dirty = true
    if (this.#stopped || this.#forgotten) return
    this.#run ??= this.#work().finally(() => {
      this.#run = undefined
      if (this.#dirty) this.wake()
    })
  }

  /** Starts no further actions; containers keep running. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#writer.stop()
    clearTimeout(this.#timer)
    await this.#run
  }

  event(type: 'Normal' | 'Warning', reason: string, message: string, container?: string): void {
    if (this.#gone) return
    const spec = this.pod.spec!
    const list = spec.initContainers?.some((init) => init.name === container) ? 'initContainers' : 'containers'
    const isOfContainer = container !== undefined && !container.startsWith(imageVolumePrefix)
    const fieldPath = isOfContainer ? `spec.${list}{${container}}` : undefined
    const object = { apiVersion: 'v1', kind: 'Pod', metadata: this.pod.metadata }
    const said = { type, reason, message, component: 'kubelet', host: this.#parts.nodeName }
    this.#parts.events.record({ object, fieldPath, ...said })
  }

  async #work(): Promise<void> {
    clearTimeout(this.#timer)
    let steps = 0
    while (this.#dirty && !this.#stopped && !this.#forgotten) {
      this.#dirty = false
      try {
        if (++steps > maxStepsAtOnce) throw new Error('the pod does not reach a stable state')
        await timedStep(() => this.#step())
        this.#backoff.reset()
      } catch (error) {
        const fields = { pod: this.pod.metadata!.name, error: runtimeMessage(error) }
        // The first failure may come from a killed agent's call that is still in progress in the runtime.
        const { log } = this.#parts
        if (this.#backoff.failures === 0) log.debug('failed to sync a pod, trying again', fields)
        else log.warn('failed to sync a pod, trying again', fields)
        this.#wakeIn(this.#backoff.nextMs())
        return
      }
    }
    if (this.#forgotten) this.#end()
  }

  #end(): void {
    clearTimeout(this.#timer)
    this.#writer.stop()
    for (const { id } of this.#runtime.containers) this.#parts.prober.stop(id)
    this.#tell(this.pod, undefined)
    this.#onForgotten()
  }

  #wakeIn(ms: number, isAsRead = false): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.wake({ isAsRead: isAsRead && !this.#run }), Math.max(0, ms))
  }

  async #step(): Promise<void> {
    const { clock } = this.#parts
    if (!this.#isAsRead) this.#runtime = await readPodState(this.#parts.connection, this.uid, this.#known)
    this.#isAsRead = false
    undoInterruptedStarts(this.pod, this.#runtime, this.memory)
    await readUsers(this.#parts.connection, this.pod, this.#runtime.containers)
    this.#reporter.readTerminationMessages(this.#known)
    this.#resizer.settle()
    for (const container of this.#runtime.containers) container.wasStopped = wasStopped(this.memory, container)
    forgetOldImages(this.pod, this.#runtime, this.memory)
    this.#parts.logs.show(this.pod, this.#runtime.containers)
    // Reserves the ports of a pod that was running before the agent started.
    if (this.#runtime.sandboxes[0]?.ready) this.#parts.hostPorts.take(this.pod)
    this.#syncProbes()
    if (this.memory.volumes.state === 'failed' && this.#advanceRefresh({ type: 'setUpFailed' }) === 'retrySetUp')
      this.memory.volumes.retryAtMs = 0
    const plan = this.#plan()
    this.#writeStatus(plan.stage)
    // The final status must be in the API before its evidence is removed.
    if (plan.stage === 'terminated' && plan.actions.length > 0) await this.#writer.flushed()
    for (const action of plan.actions) {
      if (this.#stopped) return
      await this.#executor.execute(action)
      if (action.type !== 'forget') this.#dirty = true
    }
    const nowMs = clock.nowMs()
    let wakeAtMs = plan.wakeAtMs ?? Number.POSITIVE_INFINITY
    if (this.memory.volumes.state === 'ready' && plan.stage === 'running' && hasUpdatedVolumes(this.pod)) {
      const nextAtMs = nowMs + msUntilNextTick(volumeRefreshMs)
      if (this.#advanceRefresh({ type: 'running', nowMs, nextAtMs }) === 'refresh')
        await this.#executor.refreshVolumes()
      // A source may have changed again during the refresh.
      wakeAtMs = Math.min(wakeAtMs, this.#refresh.state === 'scheduled' ? this.#refresh.atMs : nowMs)
    }
    if (Number.isFinite(wakeAtMs)) this.#wakeIn(Math.min(wakeAtMs - nowMs, 3600_000), plan.wakeAtMs === undefined)
  }

  #advanceRefresh(event: RefreshEvent): RefreshAction | undefined {
    const { next, action } = nextRefresh(this.#refresh, event)
    this.#refresh = next
    return action
  }

  #plan() {
    const { clock, podGates } = this.#parts
    this.memory.hold = this.claim && podGates?.hold(this.pod, this.isRunning!)
    podGates?.podsChanged()
    this.memory.podFailure ??= lostRunFailure(this.pod, this.#runtime)
    return planPod({
      pod: this.#resizer.sized,
      gone: this.#gone,
      runtime: this.#runtime,
      memory: this.memory,
      nowMs: clock.nowMs(),
    })
  }

  #writeStatus(stage: 'running' | 'terminating' | 'terminated'): void {
    if (this.#gone) return
    const { clock, hostIPs, hardware, volumes } = this.#parts
    const { memory } = this
    const pod = this.#resizer.sized
    const detailsOf: StatusInput['detailsOf'] = (container, { state, attempt }) => ({
      allocatedResourcesStatus: hardware.devices.healthOf(pod, container),
      volumeMounts:
        state === 'running' ? readOnlyMountsOf(volumes.directoryOf(this.uid), container, attempt) : undefined,
    })
    const status = podStatus({
      pod,
      runtime: this.#runtime,
      memory,
      stage,
      hostIPs,
      detailsOf,
      nowMs: clock.nowMs(),
    })
    this.#reporter.report(status)
    this.#tell(pod, status)
    this.#writer.write(status)
  }

  /** Services select a static pod through its mirror pod; network policies apply even while it has none. */
  #tell(pod: Pod, status: PodStatus | undefined): void {
    this.#parts.podStatus(pod, status)
    const shown = this.staticRecord?.shown
    if (shown) this.#parts.podStatus(shown, status)
  }

  #syncProbes(): void {
    const { phase } = this.pod.status ?? {}
    const isEnding = this.#gone || phase === 'Succeeded' || phase === 'Failed'
    const podIP = this.pod.spec!.hostNetwork ? '127.0.0.1' : (this.#runtime.sandboxes[0]?.ips[0] ?? '')
    const running = !isEnding ? this.#runtime.containers.filter(({ state }) => state === 'running') : []
    this.#parts.prober.sync(
      {
        pod: this.pod,
        memory: this.memory,
        podIP,
        running,
        isEnding: () => Boolean(this.pod.metadata!.deletionTimestamp),
        changed: () => this.wake(),
        tell: (reason, container, message) => this.event('Warning', reason, message, container),
      },
      allContainers(this.pod),
    )
  }
}
