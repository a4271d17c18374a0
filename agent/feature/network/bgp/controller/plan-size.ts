/** Keeps the plan within the 1 MiB of its Secret. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { jsonBytes } from '../model/fields.ts'
import type { BgpPlan } from '../model/plan.ts'
import { type Inputs, keptNote } from './inputs.ts'

const maxEntriesBytes = 900_000
const maxPlanBytes = 1_000_000
const full = `all BGP peers and advertisements together are limited to ${maxEntriesBytes / 1000} kB: delete some, or select fewer nodes and pools`

/** Returns `wanted` if there is room for it. Otherwise it reports the object and returns `before`. */
export type Fit = <T>(object: KubernetesObject, wanted: T, before: T | undefined) => T | undefined

/** Charges only growth, so that no object displaces another. A deleted object's room is free in the next pass. */
export function planBudget({ previous, report }: Inputs): Fit {
  let usedBytes = jsonBytes([previous.peers, previous.advertisements])
  return (object, wanted, before) => {
    const growth = jsonBytes(wanted) - jsonBytes(before)
    if (growth > 0 && usedBytes + growth > maxEntriesBytes) {
      report(object, full + (before ? keptNote : ''))
      return before
    }
    usedBytes += growth
    return wanted
  }
}

/** A problem that does not fit is still in its object's condition. */
export function withProblems(entries: Omit<BgpPlan, 'problems'>, all: BgpPlan['problems']): BgpPlan {
  let usedBytes = jsonBytes(entries)
  const problems = all.filter((problem) => {
    usedBytes += jsonBytes(problem)
    return usedBytes <= maxPlanBytes
  })
  return { ...entries, problems }
}
