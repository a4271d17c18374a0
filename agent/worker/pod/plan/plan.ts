import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import {
  type ContainerState,
  formatPod,
  imageVolumes,
  isAlive,
  isPastPostStart,
  isSidecar,
  latest,
  probeResult,
} from '../../model/state.ts'
import type { Action, Plan, PlanInput } from './action.ts'
import { deadlineAtMs, hasCompleted } from './completion.ts'
import { runningOldImages } from './image-change.ts'
import { computeResizeActions } from './resize.ts'
import {
  backOffOf,
  hasReportedEnd,
  isOutdated,
  nextAttempt,
  restartAtMs,
  restartsAllContainers,
  shouldRestart,
} from './restart.ts'
import { planSuspension, planTermination } from './termination.ts'

/** Computes the next actions for a pod. Pure: the same input gives the same plan. */
export function planPod(input: PlanInput): Plan {
  const { pod, gone, runtime } = input
  if (!gone && pod.metadata?.deletionTimestamp && input.memory.departure) return { stage: 'running', actions: [] }
  if (gone || pod.metadata?.deletionTimestamp) return planTermination(input, { remove: true })
  const phase = pod.status?.phase
  if (phase === 'Succeeded' || phase === 'Failed') return planTermination(input, { remove: false })
  if (input.memory.podFailure !== undefined || deadlineAtMs(pod) <= input.nowMs || hasCompleted(pod, runtime)) {
    return { ...planTermination(input, { remove: false }), wakeAtMs: undefined }
  }
  return input.memory.suspension ? planSuspension(input) : new LivePlan(input).make()
}

class LivePlan {
  readonly #actions: Action[] = []
  #wakeAtMs = Number.POSITIVE_INFINITY

  constructor(readonly input: PlanInput) {}

  make(): Plan {
    this.#wakeAt(deadlineAtMs(this.input.pod))
    this.#steps()
    return {
      stage: 'running',
      actions: this.#actions,
      wakeAtMs: Number.isFinite(this.#wakeAtMs) ? this.#wakeAtMs : undefined,
    }
  }

  #wakeAt(timeMs: number): void {
    this.#wakeAtMs = Math.min(this.#wakeAtMs, timeMs)
  }

  /** True once `retryAtMs` has passed; otherwise schedules a wake-up for it. */
  #due(retryAtMs: number): boolean {
    if (retryAtMs <= this.input.nowMs) return true
    this.#wakeAt(retryAtMs)
    return false
  }

  #steps(): void {
    const { runtime, memory } = this.input
    const [sandbox, ...olderSandboxes] = runtime.sandboxes
    this.#prune(olderSandboxes.map(({ id }) => id))
    if (memory.hold) return
    const { volumes } = memory
    const isDue = volumes.state === 'none' || (volumes.state === 'failed' && this.#due(volumes.retryAtMs))
    if (isDue && this.#hasVolumeImages()) this.#actions.push({ type: 'prepareVolumes' })
    if (!sandbox?.ready) {
      this.#replaceSandbox()
      return
    }
    for (const older of olderSandboxes.filter(({ ready }) => ready)) {
      this.#actions.push({ type: 'stopSandbox', id: older.id })
    }
    this.#killMisplaced(sandbox.id)
    this.#killUnhealthy(sandbox.id)
    if (memory.volumes.state !== 'ready' || this.#killOutdated()) return
    for (const container of runningOldImages(this.input.pod, runtime)) {
      this.#kill(
        container,
        'Killing',
        `Container ${container.name} definition changed, will be restarted`,
        undefined,
        true,
      )
    }
    this.#resize()
    this.#startEphemeral(sandbox.id)
    if (this.#initialize(sandbox.id)) {
      for (const container of this.input.pod.spec!.containers) {
        this.#keepRunning(container, sandbox.id)
        if (this.#awaitsPostStart(container)) break
      }
    }
  }

  /** Service meshes rely on this: their proxy's postStart hook delays the containers after it until the proxy is ready. */
  #awaitsPostStart({ name, lifecycle }: Container): boolean {
    const { runtime, memory } = this.input
    if (!lifecycle?.postStart) return false
    return (
      this.#actions.some((action) => 'container' in action && action.container.name === name) ||
      memory.images.get(name)?.state === 'pulling' ||
      memory.postStart.get(latest(runtime.containers, name)?.id ?? '') === 'running'
    )
  }

  /** Pulls what is missing. */
  #hasVolumeImages(): boolean {
    const { images } = this.input.memory
    const missing = imageVolumes(this.input.pod).filter(({ name }) => images.get(name)?.state !== 'ready')
    for (const container of missing) {
      const image = images.get(container.name)
      const isDue = image === undefined || (image.state === 'failed' && this.#due(image.retryAtMs))
      if (isDue) this.#actions.push({ type: 'pullImage', container })
    }
    return missing.length === 0
  }

  /** Removes instances that even `previous` logs no longer need, and sandboxes with nothing in them. */
  #prune(olderSandboxes: string[]): void {
    const { containers } = this.input.runtime
    const kept = new Set<string>()
    for (const container of containers) {
      const newest = latest(containers, container.name)!
      if (container.state === 'exited' && container.attempt < newest.attempt - 1) {
        this.#actions.push({ type: 'removeContainer', id: container.id })
      } else kept.add(container.sandboxId)
    }
    for (const id of olderSandboxes) if (!kept.has(id)) this.#actions.push({ type: 'removeSandbox', id })
  }

  /** The sandbox is dead or missing: stops its containers and creates a new sandbox. */
  #replaceSandbox(): void {
    const { runtime, memory, pod } = this.input
    const [dead] = runtime.sandboxes
    const running = runtime.containers.filter((container) => isAlive(container))
    for (const container of running)
      this.#kill(container, 'Killing', 'Pod sandbox changed, it will be killed and re-created.')
    if (running.length > 0) return
    if (dead && pod.spec!.restartPolicy === 'Never' && runtime.containers.length > 0) {
      // Upstream does not bring back a pod that must not restart.
      return
    }
    if (memory.volumes.state !== 'ready') return
    if (memory.sandboxFailure && !this.#due(memory.sandboxFailure.retryAtMs)) return
    if (dead) this.#actions.push({ type: 'stopSandbox', id: dead.id })
    this.#actions.push({ type: 'createSandbox', attempt: dead ? dead.attempt + 1 : 0 })
  }

  #killMisplaced(sandboxId: string): void {
    for (const container of this.input.runtime.containers) {
      if (!isAlive(container)) continue
      if (container.sandboxId !== sandboxId || container.state === 'unknown') {
        this.#kill(container, 'Killing', `Stopping container ${container.name}`)
      }
    }
  }

  #killUnhealthy(sandboxId: string): void {
    const { pod, runtime, memory } = this.input
    const { initContainers = [], containers } = pod.spec!
    for (const { name } of [...initContainers, ...containers]) {
      const container = latest(runtime.containers, name)
      if (container?.state !== 'running' || container.sandboxId !== sandboxId) continue
      const hook = memory.postStart.get(container.id)
      const probes = memory.probes.get(container.id)
      const grace = probes?.terminationGracePeriodSeconds
      if (typeof hook === 'object') this.#kill(container, 'Killing', 'FailedPostStartHook')
      else if (probes?.startup === 'failure') {
        this.#kill(container, 'Killing', `Container ${name} failed startup probe, will be restarted`, grace)
      } else if (probes?.liveness === 'failure') {
        this.#kill(container, 'Killing', `Container ${name} failed liveness probe, will be restarted`, grace)
      }
    }
  }

  /** Returns true while some outdated containers still run, because all must restart together. */
  #killOutdated(): boolean {
    const { pod, runtime } = this.input
    const ephemeral = new Set(pod.spec!.ephemeralContainers?.map(({ name }) => name))
    const outdated = runtime.containers.filter(
      (container) => isAlive(container) && !ephemeral.has(container.name) && this.#isOutdated(container),
    )
    // No grace period or hooks, as upstream: the purpose is a fast restart.
    for (const container of outdated) this.#kill(container, 'Killing', 'All containers of the pod are restarted', 0)
    return outdated.length > 0
  }

  #resize(): void {
    const { pod, runtime, memory } = this.input
    const { restart, update } = computeResizeActions(pod, runtime, memory)
    for (const container of restart) {
      const message = `Container ${container.name} resize requires restart`
      this.#kill(container, 'Killing', message, undefined, true)
    }
    if (update.length > 0 && this.#due(memory.resize.progress?.retryAtMs ?? 0)) {
      this.#actions.push({ type: 'resize', containers: update })
    }
  }

  #isOutdated(container: ContainerState): boolean {
    return isOutdated(this.input.pod, this.input.runtime.containers, container)
  }

  #kill({ id, name }: ContainerState, reason: string, message: string, grace?: number, isReplacement = false): void {
    const { pod, memory } = this.input
    const isPlanned = this.#actions.some((action) => action.type === 'killContainer' && action.id === id)
    if (isPlanned || memory.kills.has(id)) return
    const graceSeconds = grace ?? pod.spec!.terminationGracePeriodSeconds ?? 30
    this.#actions.push({
      type: 'killContainer',
      id,
      name,
      graceSeconds,
      reason,
      message,
      ...(isReplacement && { isReplacement }),
    })
  }

  /**
   * Runs init containers in order; true once all have completed or, for sidecars, started. Upstream:
   * computeInitContainerActions.
   */
  #initialize(sandboxId: string): boolean {
    const { pod, runtime } = this.input
    const inSandbox = (name: string) => {
      const state = latest(runtime.containers, name)
      return state?.sandboxId === sandboxId && !this.#isOutdated(state) ? state : undefined
    }
    const begun = pod.spec!.containers.some(({ name }) => inSandbox(name))
    for (const init of pod.spec!.initContainers ?? []) {
      const state = inSandbox(init.name)
      if (isSidecar(init)) {
        this.#keepRunning(init, sandboxId)
        if (!begun && !(state?.state === 'running' && this.#hasStarted(init, state))) return false
      } else if (!begun && !(state?.state === 'exited' && state.exitCode === 0)) {
        this.#keepRunning(init, sandboxId)
        return false
      }
    }
    return true
  }

  /** A sidecar lets the next one begin once its startup probe and postStart hook have succeeded. */
  #hasStarted(container: Container, { id }: ContainerState): boolean {
    const { memory } = this.input
    const startup = probeResult(container.startupProbe, memory.probes.get(id)?.startup)
    return startup === 'success' && isPastPostStart(memory, id)
  }

  #keepRunning(container: Container, sandboxId: string): void {
    const { pod, runtime, memory, nowMs } = this.input
    const state = latest(runtime.containers, container.name)
    if (state && isAlive(state)) return
    if (state?.state === 'created') {
      // The agent stopped between creating and starting this container. It never ran, so its attempt number is reused.
      this.#actions.push({ type: 'removeContainer', id: state.id })
      this.#start(container, state.attempt, sandboxId)
      return
    }
    if (!state) {
      const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {}
      const known = [...initContainerStatuses, ...containerStatuses].find(({ name }) => name === container.name)
      if (!hasReportedEnd(pod, container)) this.#start(container, nextAttempt(known), sandboxId)
      return
    }
    const isInit = pod.spec!.initContainers?.includes(container) && !isSidecar(container)
    const isLeft = this.#isOutdated(state) && !restartsAllContainers(container, state)
    const anew = isLeft || state.isReplaced || (isInit && state.sandboxId !== sandboxId)
    if (!anew && !shouldRestart(pod, container, state)) return
    const backOff = backOffOf(memory.backOffs.get(container.name), state, runtime)
    const atMs = anew ? nowMs : restartAtMs(backOff, state)
    if (this.#due(atMs)) this.#start(container, state.attempt + 1, sandboxId)
  }

  #startEphemeral(sandboxId: string): void {
    const { pod, runtime } = this.input
    for (const container of (pod.spec!.ephemeralContainers ?? []) as Container[]) {
      const state = latest(runtime.containers, container.name)
      if (!state || state.state === 'created') {
        if (state) this.#actions.push({ type: 'removeContainer', id: state.id })
        this.#start(container, 0, sandboxId)
      }
    }
  }

  #start(container: Container, attempt: number, sandboxId: string): void {
    const { memory } = this.input
    const failure = memory.failures.get(container.name)
    if (failure && !this.#due(failure.retryAtMs)) return
    const image = memory.images.get(container.name)
    if (image?.state === 'ready') this.#actions.push({ type: 'startContainer', container, attempt, sandboxId })
    else if (image === undefined || (image.state === 'failed' && this.#due(image.retryAtMs))) {
      this.#actions.push({ type: 'pullImage', container })
    }
  }
}

/** Upstream's CrashLoopBackOff message. */
export function crashLoopMessage(pod: Pod, name: string, delay: string): string {
  return `back-off ${delay} restarting failed container=${name} pod=${formatPod(pod)}`
}
