import type { Container, Pod, Probe } from '../../../api/schema/generated/types/core-v1.ts'
import { startLongTimer } from '../../../mesh/clock/long-timer.ts'
import { countProbe } from '../metrics/probe-metrics.ts'
import type { ContainerState, PodWorkerState, ProbeResults } from '../model/state.ts'
import type { RuntimeConnection } from '../runtime/connection.ts'
import { runProbe } from './handler.ts'
import { newThreshold, nextThreshold, probeTimes, type Threshold } from './threshold.ts'

type Kind = 'startup' | 'readiness' | 'liveness'

const kinds: [Kind, 'startupProbe' | 'readinessProbe' | 'livenessProbe', string][] = [
  ['startup', 'startupProbe', 'Startup'],
  ['readiness', 'readinessProbe', 'Readiness'],
  ['liveness', 'livenessProbe', 'Liveness'],
]

export interface ProbedPod {
  pod: Pod
  memory: PodWorkerState
  podIP: string
  /** The containers that run now. */
  running: readonly ContainerState[]
  /** Then its readiness alone is still probed: services send to a pod that ends for as long as it serves. */
  isEnding(): boolean
  changed(): void
  tell(reason: 'Unhealthy' | 'ProbeWarning', container: string, message: string): void
}

/** How often the other probes look whether the startup probe has succeeded. */
const startupCheckMs = 200

interface Schedule {
  stop(): void
}

/** Runs the probes of all running containers, each on a timer of its own, and keeps their results in the pod's memory. */
export class Prober {
  readonly #connection: RuntimeConnection
  /** By container id. */
  readonly #schedules = new Map<string, Schedule[]>()
  /** The UIDs of the pods whose probes are paused. */
  readonly #paused = new Set<string>()
  readonly #inFlight = new Set<{ uid: string; isIgnored: boolean }>()

  /** @param isFrozen a fenced pod cannot respond, which is no reason to restart it */
  constructor(
    connection: RuntimeConnection,
    readonly isFrozen?: (pod: Pod) => boolean,
  ) {
    this.#connection = connection
  }

  /** Begins probing containers that are new and stops for those that ended. `before` were probed so far. */
  sync(probed: ProbedPod, containers: readonly Container[]): void {
    const { memory, running } = probed
    for (const id of memory.probes.keys()) {
      if (running.some((container) => container.id === id)) continue
      this.stop(id)
      memory.probes.delete(id)
    }
    for (const state of running) {
      const container = containers.find(({ name }) => name === state.name)
      if (!container || memory.probes.has(state.id)) continue
      const results: ProbeResults = {}
      memory.probes.set(state.id, results)
      this.#schedules.set(
        state.id,
        kinds.flatMap(([kind, field, title]) => {
          const probe = container[field]
          if (!probe) return []
          results[kind] = kind === 'liveness' ? 'success' : initialResult(probed.pod, state, kind)
          return [this.#schedule(probed, container, state, { kind, probe, title, results })]
        }),
      )
    }
  }

  stop(containerId: string): void {
    for (const schedule of this.#schedules.get(containerId) ?? []) schedule.stop()
    this.#schedules.delete(containerId)
  }

  /** For a frozen pod: starts no probe until the returned function is called, and ignores those in flight. */
  pause(uid: string): () => void {
    this.#paused.add(uid)
    for (const attempt of this.#inFlight) if (attempt.uid === uid) attempt.isIgnored = true
    return () => void this.#paused.delete(uid)
  }

  stopAll(): void {
    for (const id of [...this.#schedules.keys()]) this.stop(id)
  }

  #schedule(
    probed: ProbedPod,
    container: Container,
    state: ContainerState,
    { kind, probe, title, results }: { kind: Kind; probe: Probe; title: string; results: ProbeResults },
  ): Schedule {
    const { initialDelayMs, periodMs, timeoutMs } = probeTimes(probe)
    let threshold: Threshold = { ...newThreshold, result: results[kind] ?? 'unknown' }
    let stopped = false
    const target = { pod: probed.pod, container, containerId: state.id, podIP: probed.podIP }
    const hasStarted = () => (results.startup ?? 'success') === 'success'
    const once = async (): Promise<void> => {
      if (kind === 'startup' ? hasStarted() : results[kind] === 'failure' && kind === 'liveness') return
      if (kind !== 'readiness' && probed.isEnding()) return
      const attempt = { uid: probed.pod.metadata?.uid ?? '', isIgnored: false }
      const isExcused = () => kind !== 'readiness' && this.isFrozen?.(probed.pod)
      if (this.#paused.has(attempt.uid) || isExcused()) return
      this.#inFlight.add(attempt)
      const outcome = await runProbe(this.#connection, probe, target, timeoutMs)
      this.#inFlight.delete(attempt)
      if (stopped || attempt.isIgnored || (!outcome.succeeded && isExcused())) return
      const { succeeded, isWarning, message } = outcome
      countProbe(probed, container.name, title, succeeded)
      if (!succeeded) probed.tell('Unhealthy', container.name, `${title} probe failed: ${message}`)
      else if (isWarning) probed.tell('ProbeWarning', container.name, `${title} probe warning: ${message}`)
      const before = threshold.result
      threshold = nextThreshold(threshold, succeeded, probe)
      if (threshold.result === before) return
      results[kind] = threshold.result
      if (threshold.result === 'failure') results.terminationGracePeriodSeconds = probe.terminationGracePeriodSeconds
      probed.changed()
    }
    const tick = async () => {
      if (kind !== 'startup' && !hasStarted()) {
        cancel = startLongTimer(Math.min(periodMs, startupCheckMs), tick)
        return
      }
      const beganMs = performance.now()
      await once()
      if (!stopped) cancel = startLongTimer(Math.max(10, periodMs - (performance.now() - beganMs)), tick)
    }
    let cancel = startLongTimer(initialDelayMs, tick)
    return {
      stop() {
        stopped = true
        cancel()
      },
    }
  }
}

/** After a restart of the worker a container keeps what its status says, until a probe says otherwise. */
function initialResult(pod: Pod, state: ContainerState, kind: Kind): 'unknown' | 'success' {
  const statuses = [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])]
  const known = statuses.find(({ containerID }) => containerID === `containerd://${state.id}`)
  return (kind === 'readiness' ? known?.ready : known?.started) ? 'success' : 'unknown'
}
