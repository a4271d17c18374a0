/** One death of a bound volume's primary, second by second. The copy's bookkeeping, its probes and the decision are the product's. */
import { siteOwnerAnnotation } from '../../../../../../api/object/volume-kind.ts'
import { Random } from '../../../../../../test/random/random.ts'
import { NeighbourWatch } from '../../../../sites/failover/neighbour-watch.ts'
import { CurrentTimes } from '../../copy/lag.ts'
import { failOver } from '../../decision/failover.ts'
import type { HolderReport } from '../../decision/holder-report.ts'
import { copied, newest, nodesOf, report, specOf } from '../../decision/test/samples.ts'

const faults = ['none', 'idle', 'hung agent', 'stuck copies', 'slow transfer', 'unplugged standby'] as const
const everySeconds = 10

export interface Outcome {
  fault: (typeof faults)[number]
  /** From the first write that the copy lacks to the death. */
  trueSeconds: number
  estimatedSeconds: number
  isDelayed: boolean
}

/** @param distort Breaks the copy's report, to show that the checks notice. */
export function simulateLoss(seed: number, distort: Partial<HolderReport> = {}): Outcome {
  const random = new Random(seed)
  const fault = random.pick(faults)
  const faultAt = 40 + random.below(30)
  const deathAt = faultAt + random.below(280)
  const linkLostAt = (['hung agent', 'unplugged standby'].includes(fault) ? faultAt : deathAt) + 2 + random.below(5)
  // A verdict can be late, for example if the site has no quorum at first.
  const verdictAt = deathAt + 14 + random.pick([0, 0, 100])
  const endAt = verdictAt + 30 + random.below(60)
  const [times, watch] = [new CurrentTimes(), new NeighbourWatch()]
  const currentUntilMs: Record<string, number> = {}
  let clockMs = random.below(1e9)
  // A version is named after the second of its last write.
  let [written, head, held] = [0, 0, 0]
  let transfer: { version: number; endsAt: number } | undefined
  for (let second = 1; second <= endAt; second++) {
    const has = (...some: Outcome['fault'][]) => some.includes(fault) && second >= faultAt && second <= deathAt
    const isOn = second <= deathAt
    if (second >= linkLostAt) {
      const hasWitness = !has('unplugged standby')
      watch.round([{ name: 'a1', hasResponded: isOn && hasWitness, hasWitness }], second * 1000, Infinity)
    }
    if (isOn && !has('idle')) written = second
    if (!isOn || has('hung agent', 'stuck copies', 'unplugged standby')) continue
    const isCheck = second % everySeconds === 0
    if (isCheck) {
      if (!transfer && random.chance(0.1)) clockMs += random.pick([-3600_000, 3600_000])
      head = written
      currentUntilMs[head] = clockMs + second * 1000
    }
    const hasArrived = transfer?.endsAt === second
    if (transfer && hasArrived) [held, transfer] = [transfer.version, undefined]
    if (transfer || !(isCheck || hasArrived)) continue
    times.hear({ epoch: 1, nowMs: clockMs + second * 1000, currentUntilMs }, second * 1000)
    if (held !== head) transfer = { version: head, endsAt: second + 1 + random.below(has('slow transfer') ? 100 : 9) }
  }
  const copy: HolderReport = {
    ...report,
    newest,
    lagSeconds: everySeconds,
    primarySilentMs: (endAt - linkLostAt) * 1000,
    currentAgoMs: times.agoMs(String(held), 1, endAt * 1000),
    primaryQuietMs: watch.quietMs('a1', endAt * 1000),
    ...distort,
  }
  const spec = specOf(1)
  Object.assign(spec.policy, { everySeconds, maxLossSeconds: 3600 })
  const metadata = { annotations: { [siteOwnerAnnotation]: '{"site":"a"}' } }
  const nodes = nodesOf('a1 a2', { a1: { health: 'dead', forMs: (endAt - verdictAt) * 1000 } })
  const result = failOver([{ metadata, spec, status: copied, reports: [copy] }], nodes, endAt * 1000)
  if (!result || 'refusal' in result) throw new Error(`seed ${seed} did not fail over: ${result?.refusal}`)
  const estimatedSeconds = result.promoted[0]!.state.lostWrites![0]!.seconds!
  return {
    fault,
    trueSeconds: held === written ? 0 : deathAt - held,
    estimatedSeconds,
    isDelayed: result.waits.length > 0,
  }
}

/** The estimate may exceed the truth by the link's timeout, and for an idle volume by the time since its last report. */
export function flawOf({ fault, trueSeconds, estimatedSeconds, isDelayed }: Outcome): string | undefined {
  if (estimatedSeconds < trueSeconds) return 'too low'
  if (estimatedSeconds > trueSeconds + 6 + (fault === 'idle' ? everySeconds : 0)) return 'too high'
  if (isDelayed && (fault === 'none' || fault === 'idle')) return 'an ordinary failover waits'
  return !isDelayed && trueSeconds > 40 ? 'a stale copy is promoted at once' : undefined
}
