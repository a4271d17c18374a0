/** Combines the records of several nodes into the availability of each subject. Pure. */
import { type Blindness, type Change, observerId, type Track } from './record.ts'
import { maxListedPeriods, type Outage, type Period, type Subject, type SubjectAvailability } from './shared/report.ts'

export interface NodeRecord {
  node: string
  tracks: readonly Track[]
}

interface Span {
  fromMs: number
  toMs: number
  state: 'serving' | 'down' | 'idle' | 'unknown'
  /** The changes that were in force, each with the time at which that began and ended. */
  parts: { change: Change; fromMs: number; toMs: number }[]
}

/** One observer's statements about a subject, and the times at which that observer could see. */
interface Witness {
  track: Track
  sight: readonly Change[]
}

/** A later cause that lasted less than this is not shown. */
const transientMs = 1000
/** After a power cut, the API shows pods as ready for up to this long, until their nodes have reported. */
const settlingMs = 5000

/** The change that is in force at this time. */
function changeAt(changes: readonly Change[], timeMs: number): Change | undefined {
  let [low, high] = [0, changes.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (changes[middle]!.atMs <= timeMs) low = middle + 1
    else high = middle
  }
  return changes[low - 1]
}

/** The holder of an address knows best. Otherwise, a node that sees it serve has seen more than one that does not. */
function rankOf({ state, isHolder }: Change): number {
  if (state === 'serving') return isHolder ? 5 : 3
  if (state === 'down') return isHolder ? 4 : 2
  return state === 'idle' ? 1 : 0
}

function spansOf(witnesses: readonly Witness[], fromMs: number, toMs: number): Span[] {
  const changeTimes = witnesses.flatMap(({ track, sight }) => [...track.changes, ...sight].map(({ atMs }) => atMs))
  const times = [fromMs, ...new Set(changeTimes.filter((ms) => ms > fromMs && ms < toMs).sort((a, b) => a - b)), toMs]
  const spans: Span[] = []
  for (const [index, timeMs] of times.slice(0, -1).entries()) {
    const [change] = witnesses
      .flatMap(
        ({ track, sight }) => (changeAt(sight, timeMs)?.state === 'serving' && changeAt(track.changes, timeMs)) || [],
      )
      .filter((one) => rankOf(one) > 0)
      .sort((a, b) => rankOf(b) - rankOf(a))
    const [last, endMs] = [spans.at(-1), times[index + 1]!]
    // A subject that was deleted or scaled to zero is not expected to serve until somebody sees otherwise.
    const state = (change?.state ?? (last?.state === 'idle' ? 'idle' : 'unknown')) as Span['state']
    if (last?.state === state) last.toMs = endMs
    else spans.push({ fromMs: timeMs, toMs: endMs, state, parts: [] })
    if (change?.state === 'down') spans.at(-1)!.parts.push({ change, fromMs: timeMs, toMs: endMs })
  }
  return spans
}

const silenceTexts: Record<Blindness, string> = {
  disconnected: 'was disconnected from the network',
  stopped: 'was shut down',
  interrupted: 'lost power or crashed',
}

/** A server that has returned can tell why it was silent. */
function silenceText(node: string, sight: readonly Change[], timeMs: number): string {
  const cause = changeAt(sight, timeMs)?.cause ?? ''
  return `the server ${node} ${Object.hasOwn(silenceTexts, cause) ? silenceTexts[cause as Blindness] : 'did not respond'}`
}

/** The first cause, and the two later ones that lasted longest. */
function causeOf({ parts }: Span, sights: ReadonlyMap<string, readonly Change[]>): string {
  const silences = new Map<string, string>()
  const silenceOf = (node: string): string => {
    const own = parts.filter(({ change }) => change.silentNodes?.includes(node))
    return silenceText(node, sights.get(node) ?? [], (own[0]!.fromMs + own.at(-1)!.toMs) / 2)
  }
  const lengthsMs = new Map<string, number>()
  for (const { change, fromMs, toMs } of parts) {
    const silence = change.silentNodes?.map((node) => silences.getOrInsertComputed(node, silenceOf)).join(' and ')
    const cause = silence || change.cause || 'its cause is unknown'
    lengthsMs.set(cause, (lengthsMs.get(cause) ?? 0) + toMs - fromMs)
  }
  const [first, ...later] = [...lengthsMs]
  const longest = later.toSorted(([, a], [, b]) => b - a).slice(0, 2)
  const shown = later.filter((one) => longest.includes(one) && one[1] >= transientMs)
  return [first!, ...shown].map(([cause]) => cause).join(', then ')
}

/** Whether every observer had ended without notice shortly before this outage. `before` is the last unknown time. */
function followsPowerCut({ fromMs }: Span, before: Span | undefined, witnesses: readonly Witness[]): boolean {
  if (before === undefined || fromMs - before.toMs > settlingMs) return false
  const isInterruption = ({ atMs, cause }: Change, next: Change | undefined): boolean =>
    cause === 'interrupted' && atMs < fromMs && (next?.atMs ?? Infinity) > before.fromMs
  return witnesses.every(({ sight }) => sight.some((change, index) => isInterruption(change, sight[index + 1])))
}

const secondsOf = (spans: readonly Span[]): number =>
  Math.round(spans.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0)) / 1000

/** The least available first. A subject that was never meant to serve in this time is left out. */
export function mergeRecords(records: readonly NodeRecord[], fromMs: number, toMs: number): SubjectAvailability[] {
  const sights = new Map(
    records.map(({ node, tracks }) => [node, tracks.find(({ id }) => id === observerId)?.changes ?? []]),
  )
  const witnesses = records.flatMap(({ node, tracks }) =>
    tracks.filter(({ subject }) => subject).map((track): Witness => ({ track, sight: sights.get(node)! })),
  )
  const periodOf = (span: Span): Period => ({
    since: new Date(span.fromMs).toISOString(),
    until: span.toMs < toMs ? new Date(span.toMs).toISOString() : undefined,
    seconds: secondsOf([span]),
  })
  const newest = (spans: Span[]): Span[] => spans.slice(-maxListedPeriods).reverse()
  const merged = [...Map.groupBy(witnesses, ({ track }) => track.id).values()].flatMap((own) => {
    const sinceMs = Math.max(fromMs, Math.min(toMs, ...own.map(({ track }) => track.sinceMs)))
    const spans = spansOf(own, sinceMs, toMs)
    const { serving = [], down = [], unknown = [], idle = [] } = Object.groupBy(spans, ({ state }) => state)
    const outageOf = (span: Span): Outage => {
      const isRestart = followsPowerCut(
        span,
        unknown.findLast((one) => one.toMs <= span.fromMs),
        own,
      )
      const origin = isRestart ? 'its servers lost power or crashed, then ' : ''
      return { ...periodOf(span), cause: origin + causeOf(span, sights) }
    }
    const [servingSeconds, downSeconds, unknownSeconds] = [secondsOf(serving), secondsOf(down), secondsOf(unknown)]
    const totalSeconds = servingSeconds + downSeconds + unknownSeconds
    if (totalSeconds === 0) return []
    const { namespaceUid: _, ...subject } = own[0]!.track.subject!
    return {
      ...(subject as Subject),
      since: new Date(sinceMs).toISOString(),
      availability: servingSeconds / totalSeconds,
      servingSeconds,
      downSeconds,
      unknownSeconds,
      outageCount: down.length,
      outages: newest(down).map(outageOf),
      unknown: newest(unknown).map(periodOf),
      idle: newest(idle).map(periodOf),
    }
  })
  const keyOf = ({ type, namespace, name, host, site }: Subject): string =>
    [type, namespace, name, host, site].join(' ')
  // A new route is at the nodes' own addresses until its pool address is assigned.
  const atPools = new Set(merged.filter(({ address }) => address).map(keyOf))
  const isSuperseded = (one: SubjectAvailability): boolean =>
    one.type === 'address' &&
    !one.address &&
    atPools.has(keyOf(one)) &&
    one.outageCount === 0 &&
    one.servingSeconds < 60
  return merged
    .filter((one) => !isSuperseded(one))
    .sort((a, b) => a.availability - b.availability || keyOf(a).localeCompare(keyOf(b)))
}
