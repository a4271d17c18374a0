import type { MetricSample } from '../../api/server/metrics.ts'
import type { HealthFailure } from './health.ts'
import { gauge } from './metrics.ts'
import type { ComponentName, ComponentStatus, InactiveFeature, NodeStatus, NodeWarning } from './status.ts'
import { type Acknowledgement, type Warning, warningIdOf, warningKey } from './warning.ts'
import { listedAndCounted } from './warning-shares.ts'
import { componentFailed, componentStarting } from './warnings.ts'

/** What a started feature contributes. */
export type WarningSource =
  | {
      /** The warnings that are active now. Called for a status, a scrape or an alert report. */
      warnings?(): readonly Warning[] | Promise<readonly Warning[]>
      hasHealthChecks?: false
    }
  | {
      warnings(): readonly Warning[]
      /** Then `warnings` is also called every few seconds, so it must only return what is already known. */
      hasHealthChecks: true
    }

interface Entry {
  component: ComponentName | undefined
  source: WarningSource
  /** The last result of an asynchronous source. */
  last: readonly Warning[]
  isRefreshing: boolean
}

export type WarningStatus = Pick<NodeStatus, 'failures' | 'remarks' | 'warnings' | 'acknowledgements'>

/** Series of `skein_warning`; `skein_warnings` counts all. */
const maxSeries = 100

/** The warnings of all features of this node, in start order, and the forms that status, the Node and metrics need. */
export class WarningCollector {
  readonly #entries: Entry[] = []
  readonly #components: () => readonly (ComponentStatus | InactiveFeature)[]
  #nodeName = ''
  #acknowledgements: () => Acknowledgement[] = () => []

  constructor(components: () => readonly (ComponentStatus | InactiveFeature)[]) {
    this.#components = components
  }

  add(component: ComponentName | undefined, source: WarningSource): void {
    if (source.warnings) this.#entries.push({ component, source, last: [], isRefreshing: false })
  }

  /** Called once the cluster's acknowledgements can be read. */
  useAcknowledgements(nodeName: string, read: () => Acknowledgement[]): void {
    this.#nodeName = nodeName
    this.#acknowledgements = read
  }

  /** The health checks that fail now, acknowledged or not. */
  failures(): (HealthFailure & { part?: ComponentName })[] {
    return this.#entries.flatMap(({ component, source }) =>
      source.hasHealthChecks ? failuresIn(source.warnings(), component) : [],
    )
  }

  async status(): Promise<WarningStatus> {
    const lists = await Promise.all(this.#entries.map(async ({ source }) => source.warnings!()))
    for (const [index, warnings] of lists.entries()) this.#entries[index]!.last = warnings
    const ofFeatures = lists.flat().sort((a, b) => Number(b.isHealthCheck ?? 0) - Number(a.isHealthCheck ?? 0))
    return {
      failures: lists.flatMap((warnings, index) => failuresIn(warnings, this.#entries[index]!.component)),
      remarks: listedAndCounted(ofFeatures).map(({ line }) => line),
      warnings: this.#marked([...componentWarnings(this.#components()), ...ofFeatures]),
      acknowledgements: this.#acknowledgements(),
    }
  }

  /** A scrape cannot wait, so a source that answers asynchronously shows what it answered last, usually to the scrape before. */
  metrics(): MetricSample[] {
    const all = [...componentWarnings(this.#components()), ...this.#entries.flatMap(withoutWaiting)]
    const series = [...new Map(this.#marked(all).map((one) => [warningKey(one), one])).values()]
    const listed = listedAndCounted(series)
      .slice(0, maxSeries)
      .map(({ code, subject, severity, acknowledged }) => ({
        code,
        subject,
        severity,
        acknowledged: String(acknowledged),
      }))
    const counts = ['critical', 'warning'].flatMap((severity) =>
      ['false', 'true'].map((acknowledged) => {
        const { length } = series.filter(
          (one) => one.severity === severity && String(one.acknowledged) === acknowledged,
        )
        return gauge('skein_warnings', 'Active health warnings of this node.', length, { severity, acknowledged })
      }),
    )
    const help = 'An active health warning; absent once it has cleared.'
    return [...counts, ...listed.map((one) => gauge('skein_warning', help, 1, one))]
  }

  #marked(warnings: readonly Warning[]): NodeWarning[] {
    const keys = new Set(this.#acknowledgements().map(warningKey))
    return warnings.map((one) => ({ ...one, acknowledged: keys.has(warningKey(warningIdOf(one, this.#nodeName))) }))
  }
}

function withoutWaiting(entry: Entry): readonly Warning[] {
  if (entry.isRefreshing) return entry.last
  const answer = entry.source.warnings!()
  if (!(answer instanceof Promise)) return answer
  entry.isRefreshing = true
  answer
    .then(
      (warnings) => {
        entry.last = warnings
      },
      () => {
        // `skein status` shows the error; metrics keep the last answer.
      },
    )
    .finally(() => {
      entry.isRefreshing = false
    })
  return entry.last
}

/** Components start one after the other, so only the first one that is starting matters. */
function componentWarnings(components: readonly (ComponentStatus | InactiveFeature)[]): Warning[] {
  const failed = components.filter(({ state }) => state === 'failed')
  const starting = components.find(({ state }) => state === 'starting')
  return [
    ...failed.map(({ name, message }) => componentFailed(name, message)),
    ...(starting ? [componentStarting(starting.name)] : []),
  ]
}

function failuresIn(
  warnings: readonly Warning[],
  part: ComponentName | undefined,
): (HealthFailure & { part?: ComponentName })[] {
  return warnings
    .filter(({ isHealthCheck }) => isHealthCheck)
    .map(({ code, peer, text, remedy }) => ({ check: code, peer, message: text, remedy, part }))
}
