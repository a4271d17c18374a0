import type { RawCounters } from '../../../worker/stats/raw-counters.ts'
import { type Measure, measures, type Series, spanMs, stepMs, type Values } from './shared/series.ts'

/** What a node measured in five minutes. */
export interface Step {
  startMs: number
  seconds: number
  /** Each measure, integrated over `seconds`, by namespace. The machine has the empty name. */
  sums: [namespace: string, sums: Values][]
}

/** The worker lists a pod only once it has started, which can be this long after its creation. */
const startupMs = 60_000

const entriesOf = (values: Values = {}) => Object.entries(values) as [Measure, number][]

/** Turns readings of counters into the averages of the last 24 hours. Pure: the caller passes the time. */
export class Ledger {
  #steps: Step[]
  #last: { atMs: number; counters: Map<string, Values> } | undefined

  constructor(steps: Step[] = []) {
    this.#steps = steps
  }

  get steps(): readonly Step[] {
    return this.#steps
  }

  /** Accounts for the time since the previous call. The first call only sets the baseline. */
  record(readings: RawCounters[], nowMs: number, monotonicMs: number): void {
    const last = this.#last
    if (last && monotonicMs <= last.atMs) return
    this.#last = { atMs: monotonicMs, counters: new Map(readings.map(({ id, counters }) => [id, counters])) }
    if (!last) return
    const elapsedMs = monotonicMs - last.atMs
    const step = this.#stepAt(nowMs - elapsedMs / 2)
    step.seconds += elapsedMs / 1000
    const sums = new Map(step.sums)
    for (const { id, namespace, ageMs = Infinity, counters, gauges } of readings) {
      const own = sums.get(namespace) ?? {}
      sums.set(namespace, own)
      // A container that the worker has only now found again must not add its whole life to this step.
      const before: Values = last.counters.get(id) ?? (ageMs <= elapsedMs + startupMs ? {} : counters)
      for (const [name, value] of entriesOf(counters))
        own[name] = (own[name] ?? 0) + Math.max(0, value - (before[name] ?? 0))
      for (const [name, value] of entriesOf(gauges)) own[name] = (own[name] ?? 0) + (value * elapsedMs) / 1000
    }
    step.sums = [...sums]
  }

  /** Begins with the namespace's first pod. Later steps without a pod are zero. */
  seriesOf(namespace: string, sinceMs: number): Series {
    const points = new Map<number, Values>()
    for (const { startMs, seconds, sums } of this.#steps.toSorted((a, b) => a.startMs - b.startMs)) {
      const own = sums.find(([name]) => name === namespace)?.[1]
      if (startMs >= sinceMs && (own || points.size > 0))
        points.set(startMs, Object.fromEntries(entriesOf(own).map(([name, sum]) => [name, sum / seconds])))
    }
    return seriesFrom(points)
  }

  #stepAt(timeMs: number): Step {
    const startMs = Math.floor(timeMs / stepMs) * stepMs
    // Steps in the future are left over from a wrong clock.
    this.#steps = this.#steps.filter((step) => step.startMs > startMs - spanMs && step.startMs <= startMs + stepMs)
    const known = this.#steps.find((step) => step.startMs === startMs)
    if (known) return known
    this.#steps.push({ startMs, seconds: 0, sums: [] })
    return this.#steps.at(-1)!
  }
}

/** Adds the series of several nodes, within the 24 hours before `nowMs`. */
export function sumOf(all: Series[], nowMs: number): Series {
  const points = new Map<number, Values>()
  for (const { times, values } of all)
    for (const [index, timeMs] of times.entries()) {
      if (timeMs % stepMs !== 0 || timeMs < nowMs - spanMs || timeMs > nowMs) continue
      const point = points.get(timeMs) ?? {}
      points.set(timeMs, point)
      for (const name of measures)
        if (values[name]) point[name] = (point[name] ?? 0) + (Number(values[name][index]) || 0)
    }
  return seriesFrom(points)
}

function seriesFrom(points: Map<number, Values>): Series {
  const times = [...points.keys()].sort((a, b) => a - b)
  const present = measures.filter((name) => points.values().some((point) => name in point))
  const column = (name: Measure) => times.map((timeMs) => Number((points.get(timeMs)![name] ?? 0).toPrecision(4)))
  return { times, values: Object.fromEntries(present.map((name) => [name, column(name)])) }
}
