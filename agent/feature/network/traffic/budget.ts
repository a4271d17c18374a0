import type { Warning } from '../../../framework/warning.ts'
import { type DayUsage, sumOf, totalOf } from './usage.ts'
import { controlTrafficHigh, trafficBudgetExceeded } from './warnings.ts'

/** What is usual depends on a node's role and on the cluster's writes, so each node is compared with its own last week. */
const comparedDays = { least: 3, most: 7 }
const unusualFactor = 4
/** A rollout on a quiet cluster multiplies the control traffic, but does not reach this. */
const harmlessBytes = 200e6

/** `days` is newest first, starting with today. The texts do not change during a day, so alerts are sent once. Pure. */
export function trafficWarnings([today, ...earlier]: readonly DayUsage[], budgetBytes: number | undefined): Warning[] {
  if (today === undefined) return []
  const warnings: Warning[] = []
  if (budgetBytes !== undefined && totalOf(today) > budgetBytes) warnings.push(trafficBudgetExceeded(budgetBytes))
  const compared = earlier.slice(0, comparedDays.most).map(({ control }) => sumOf(control))
  if (compared.length < comparedDays.least) return warnings
  const usualBytes = compared.sort((a, b) => a - b)[compared.length >> 1]!
  if (sumOf(today.control) > Math.max(harmlessBytes, unusualFactor * usualBytes))
    warnings.push(controlTrafficHigh(usualBytes))
  return warnings
}
