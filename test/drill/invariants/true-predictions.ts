import { copyLagMs } from '../applications/ledger.ts'
import type { Invariant } from '../contracts.ts'

/** Each workload continued, recovered or stopped as `skein site check` had predicted, and kept the predicted data. */
export const invariant: Invariant = ({ round, ledgers }) =>
  round.comparisons.flatMap(({ workload, startMs, predicted, isRight, text }) => {
    if (!isRight) return text
    const [first] = ledgers.find(({ pvc }) => pvc === workload)?.missing ?? []
    if (!first || predicted?.outcome !== 'recovers') return []
    const [lostMs, { lossSeconds = 0 }] = [startMs - first.acknowledgedMs, predicted]
    return lostMs > copyLagMs(lossSeconds)
      ? `${workload} has lost ${Math.round(lostMs / 1000)} s of writes; predicted: ${lossSeconds} s`
      : []
  })
