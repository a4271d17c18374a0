import type { SuccessPolicy } from '../../../../api/schema/generated/types/batch-v1.ts'
import { parseRanges } from './indexes.ts'

/**
 * The rule that the completed indexes satisfy; undefined if there is none.
 * Source: k8s.io/kubernetes/pkg/controller/job/success_policy.go.
 */
export function matchedRule(
  policy: SuccessPolicy | undefined,
  done: ReadonlySet<number>,
  completions: number,
): string | undefined {
  if (done.size === 0) return undefined
  const rules = policy?.rules ?? []
  const index = rules.findIndex(({ succeededIndexes, succeededCount = Number.POSITIVE_INFINITY }) => {
    if (succeededIndexes === undefined) return done.size >= succeededCount
    const ranges = parseRanges(succeededIndexes, completions)
    const required = ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0)
    const met = ranges.reduce((sum, [first, last]) => sum + countIn(done, first, last), 0)
    return required > 0 && (met === required || met >= succeededCount)
  })
  return index < 0 ? undefined : `Matched rules at index ${index}`
}

/** Walks the smaller of the two. */
function countIn(done: ReadonlySet<number>, first: number, last: number): number {
  let count = 0
  if (last - first < done.size) {
    for (let index = first; index <= last; index++) if (done.has(index)) count++
  } else for (const index of done) if (index >= first && index <= last) count++
  return count
}
