import type { Container, Pod, Probe } from '../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../framework/warning.ts'
import { type ContainerState, isPastPostStart, type ProbeResults } from '../model/state.ts'
import type { RuntimeConnection } from '../runtime/connection.ts'
import { runProbe } from './handler.ts'
import { type ProbeKind, type ProbeReports, ProbeWorker } from './probe-worker.ts'
import type { ProbeOutcome } from './result.ts'
import { probeTimes } from './threshold.ts'

const probeFields = { startup: 'startupProbe', readiness: 'readinessProbe', liveness: 'livenessProbe' } as const
const kinds = Object.keys(probeFields) as ProbeKind[]

export interface ProbedPod extends ProbeReports {
  podIP: string
  /** The containers that run now. */
  running: readonly ContainerState[]
  /** Then its readiness alone is still probed: services send to a pod that ends for as long as it serves. */
  isEnding(): boolean
}

/** Runs the probes of all running containers, each on a timer of its own, and keeps their results in the pod's memory. */
export class Prober {
  readonly #connection: RuntimeConnection
  /** By container id. */
  readonly #workers = new Map<string, ProbeWorker[]>()
  /** The UIDs of the pods whose probes are paused. */
  readonly #paused = new Set<string>()
  readonly #inFlight = new Set<{ uid: string; isIgnored: boolean }>()

  /** @param isFrozen a pod that is fenced or waits for disk space cannot respond, which is no reason to restart it */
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
      if (!container || memory.probes.has(state.id) || !isPastPostStart(memory, state.id)) continue
      const results: ProbeResults = {}
      memory.probes.set(state.id, results)
      // The runtime's times come from the machine's clock.
      const ageMs = Math.max(0, Date.now() - state.startedAtMs)
      const startup = Promise.withResolvers<void>()
      const workers = kinds.flatMap((kind) => {
        const probe = container[probeFields[kind]]
        if (!probe) return []
        results[kind] = kind === 'liveness' ? 'success' : initialResult(probed.pod, state, kind)
        const attempt = () => this.#attempt(probed, container, state.id, kind, probe)
        return new ProbeWorker({
          reports: probed,
          container: container.name,
          kind,
          probe,
          results,
          startup,
          ageMs,
          attempt,
        })
      })
      if ((results.startup ?? 'success') === 'success') startup.resolve()
      this.#workers.set(state.id, workers)
    }
  }

  stop(containerId: string): void {
    for (const worker of this.#workers.get(containerId) ?? []) worker.stop()
    this.#workers.delete(containerId)
  }

  get warnings(): Warning[] {
    return [...this.#workers.values()].flat().flatMap(({ warning }) => warning ?? [])
  }

  /** For a frozen pod: starts no probe until the returned function is called, and ignores those in flight. */
  pause(uid: string): () => void {
    this.#paused.add(uid)
    for (const attempt of this.#inFlight) if (attempt.uid === uid) attempt.isIgnored = true
    return () => void this.#paused.delete(uid)
  }

  stopAll(): void {
    for (const id of [...this.#workers.keys()]) this.stop(id)
  }

  /** Resolves to undefined if the probe is suspended, or its outcome must be ignored. */
  async #attempt(
    { pod, podIP, isEnding }: ProbedPod,
    container: Container,
    containerId: string,
    kind: ProbeKind,
    probe: Probe,
  ): Promise<ProbeOutcome | undefined> {
    if (kind !== 'readiness' && isEnding()) return undefined
    const attempt = { uid: pod.metadata?.uid ?? '', isIgnored: false }
    const isExcused = () => kind !== 'readiness' && this.isFrozen?.(pod)
    if (this.#paused.has(attempt.uid) || isExcused()) return undefined
    this.#inFlight.add(attempt)
    const target = { pod, container, containerId, podIP }
    const outcome = await runProbe(this.#connection, probe, target, probeTimes(probe).timeoutMs)
    this.#inFlight.delete(attempt)
    return attempt.isIgnored || (outcome.result !== 'success' && isExcused()) ? undefined : outcome
  }
}

/** After a restart of the worker a container keeps what its status says, until a probe says otherwise. */
function initialResult(pod: Pod, state: ContainerState, kind: ProbeKind): 'unknown' | 'success' {
  const statuses = [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])]
  const known = statuses.find(({ containerID }) => containerID === `containerd://${state.id}`)
  return (kind === 'readiness' ? known?.ready : known?.started) ? 'success' : 'unknown'
}
