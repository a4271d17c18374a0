import { within } from '../../../mesh/clock/deadline.ts'
import type { Started } from '../feature.ts'
import type { Warning } from '../warning.ts'
import { reportFailed } from '../warnings.ts'

/** `skein status` waits 5 s, for the status fields and then the warnings. */
const patienceMs = 2000

type Report = 'status' | 'warnings' | 'metrics'

/** Keeps a feature that throws or hangs in a report from taking the reports of the other features with it. */
export class IsolatedReports {
  readonly #failures = new Map<string, Warning>()

  /** One warning for each report whose last attempt failed. */
  get warnings(): Warning[] {
    return [...this.#failures.values()]
  }

  isolate(feature: string, started: Started): Started {
    const { status, warnings, metrics } = started
    return {
      ...started,
      status: status && this.#guarded(feature, 'status', status.bind(started), {}),
      warnings: warnings && this.#guarded(feature, 'warnings', warnings.bind(started), []),
      metrics: metrics && this.#guarded(feature, 'metrics', metrics.bind(started), []),
    } as Started
  }

  /** The result is synchronous if `read` is. */
  #guarded<T>(feature: string, report: Report, read: () => T | Promise<T>, empty: T): () => T | Promise<T> {
    const key = `${feature} ${report}`
    let fallback = empty
    /** Callers share it, so that calls to a source that hangs do not pile up. */
    let pending: Promise<T> | undefined
    const succeeded = (value: T): T => {
      this.#failures.delete(key)
      // Known warnings stay, because otherwise their alerts would be resolved.
      if (report === 'warnings') fallback = value
      return value
    }
    const failed = (error: unknown): T => {
      this.#failures.set(key, reportFailed(feature, report, error instanceof Error ? error.message : String(error)))
      return fallback
    }
    return () => {
      if (pending) return pending
      try {
        const result = read()
        if (!(result instanceof Promise)) return succeeded(result)
        const ended = result.then(succeeded, failed).finally(() => {
          pending = undefined
        })
        pending = within(patienceMs, ended, () => new Error('it does not respond')).catch(failed)
        return pending
      } catch (error) {
        return failed(error)
      }
    }
  }
}
