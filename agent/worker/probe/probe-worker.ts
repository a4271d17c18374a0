import type { Pod, Probe } from '../../../api/schema/generated/types/core-v1.ts'
import { startLongTimer } from '../../../mesh/clock/long-timer.ts'
import type { Warning } from '../../framework/warning.ts'
import { countProbe } from '../metrics/probe-metrics.ts'
import type { PodWorkerState, ProbeResults } from '../model/state.ts'
import type { ProbeOutcome } from './result.ts'
import { earlyDelayMs, newThreshold, nextThreshold, probeTimes, type Threshold } from './threshold.ts'
import { probeCannotRun } from './warnings.ts'

const titles = { startup: 'Startup', readiness: 'Readiness', liveness: 'Liveness' }
export type ProbeKind = keyof typeof titles

const errorsUntilWarning = 3
const maxWarningErrorLength = 300

/** The pod that receives a probe's results and events. */
export interface ProbeReports {
  pod: Pod
  memory: PodWorkerState
  changed(): void
  tell(reason: 'Unhealthy' | 'ProbeWarning', container: string, message: string): void
}

interface ProbeWorkerOptions {
  reports: ProbeReports
  container: string
  kind: ProbeKind
  probe: Probe
  /** Shared by the container's probes. */
  results: ProbeResults
  /** Resolved when the container's startup probe has succeeded. The other probes wait for it. */
  startup: PromiseWithResolvers<void>
  /** How long the container has run. `initialDelaySeconds` counts from its start. */
  ageMs: number
  attempt(): Promise<ProbeOutcome | undefined>
}

/**
 * Runs one probe of one container, once in each period. Until the first success, readiness and startup probes also get
 * extra attempts in between. Only the success of such an attempt counts, so `failureThreshold` keeps its meaning.
 */
export class ProbeWorker {
  /** Set while the probe keeps having no result. */
  warning: Warning | undefined
  readonly #options: ProbeWorkerOptions
  #threshold: Threshold
  #errors = 0
  #isStopped = false
  #cancelSleep = (): void => {}

  constructor(options: ProbeWorkerOptions) {
    this.#options = options
    this.#threshold = { ...newThreshold, result: options.results[options.kind] ?? 'unknown' }
    void this.#run()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelSleep()
  }

  async #run(): Promise<void> {
    const { kind, probe, startup, ageMs, attempt } = this.#options
    const { initialDelayMs, periodMs, successThreshold } = probeTimes(probe)
    await this.#sleep(Math.max(0, initialDelayMs - ageMs))
    if (kind !== 'startup') await startup.promise
    const firstMs = performance.now()
    let dueMs = firstMs
    let isExtra = false
    let isStarting = successThreshold === 1
    while (!this.#isStopped && !this.#isDecided()) {
      const beganMs = performance.now()
      if (!isExtra) dueMs = beganMs + periodMs
      const outcome = await attempt()
      if (this.#isStopped) return
      if (outcome && (!isExtra || outcome.result === 'success')) this.#record(outcome)
      if (this.#threshold.result === 'success') isStarting = false
      const nowMs = performance.now()
      const delayMs = earlyDelayMs(probe, nowMs - firstMs)
      // An extra attempt that takes as long as this one must not delay the regular attempt.
      isExtra = isStarting && outcome?.result === 'failure' && nowMs + delayMs + (nowMs - beganMs) < dueMs
      await this.#sleep(isExtra ? delayMs : Math.max(10, dueMs - nowMs))
    }
  }

  /** A startup probe ends with its first result, and a liveness probe with the failure that stops the container. */
  #isDecided(): boolean {
    const { result } = this.#threshold
    const { kind } = this.#options
    return kind === 'startup' ? result !== 'unknown' : kind === 'liveness' && result === 'failure'
  }

  #record({ result, isWarning, isRuntimeDown, message }: ProbeOutcome): void {
    const { reports, container, kind, probe, results, startup } = this.#options
    const title = titles[kind]
    countProbe(reports, container, title, result)
    if (result === 'unknown') {
      reports.tell('Unhealthy', container, `${title} probe errored and resulted in unknown state: ${message}`)
      // A runtime that is down has one warning of its own, instead of one for each probe.
      if (isRuntimeDown || ++this.#errors !== errorsUntilWarning) return
      const { namespace, name } = reports.pod.metadata!
      this.warning = probeCannotRun(`${namespace}/${name}`, container, kind, message.slice(0, maxWarningErrorLength))
      return
    }
    this.#errors = 0
    this.warning = undefined
    if (result === 'failure') reports.tell('Unhealthy', container, `${title} probe failed: ${message}`)
    else if (isWarning) reports.tell('ProbeWarning', container, `${title} probe warning: ${message}`)
    this.#threshold = nextThreshold(this.#threshold, result === 'success', probe)
    if (this.#threshold.result === results[kind]) return
    results[kind] = this.#threshold.result
    if (kind === 'startup' && result === 'success') startup.resolve()
    if (kind !== 'readiness' && result === 'failure')
      results.terminationGracePeriodSeconds = probe.terminationGracePeriodSeconds
    reports.changed()
  }

  /** Never resolves if the worker is stopped meanwhile. */
  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#cancelSleep = startLongTimer(ms, resolve)
    })
  }
}
