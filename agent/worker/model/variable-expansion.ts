import { SizeBudget } from './size-budget.ts'

/** Linux's PATH_MAX. */
const maxPathBytes = 4096

/**
 * Replaces `$(NAME)` by the variable's value; unknown names stay as they are, `$$(NAME)` stands for `$(NAME)`.
 * Upstream: third_party/forked/golang/expansion. The result is charged to the budget before it is built.
 */
export function expand(text: string, variables: ReadonlyMap<string, string>, budget: SizeBudget): string {
  return expandBy(text, budget, (name) => variables.get(name))
}

/**
 * Like `expand`, for a subPathExpr, where every variable must have a value. Throws with the missing names, as upstream.
 */
export function expandStrict(text: string, variables: ReadonlyMap<string, string>): string {
  const missing = new Set<string>()
  const budget = new SizeBudget(maxPathBytes, 'the expanded subPathExpr', 'use shorter variables')
  const expanded = expandBy(text, budget, (name) => {
    const value = variables.get(name)
    if (!value) missing.add(name)
    return value
  })
  if (missing.size > 0) throw new Error(`missing value for ${[...missing].sort().join(', ')}`)
  return expanded
}

/** Visits each character once, because the pod's author controls the text's length. */
function expandBy(text: string, budget: SizeBudget, read: (name: string) => string | undefined): string {
  const parts: string[] = []
  const add = (part: string) => {
    budget.take(Buffer.byteLength(part))
    parts.push(part)
  }
  let from = 0
  for (let at = text.indexOf('$'); at >= 0; at = text.indexOf('$', from)) {
    add(text.slice(from, at))
    const next = text[at + 1]
    from = at + (next === undefined ? 1 : 2)
    if (next === '$') add('$')
    else if (next !== '(') add(text.slice(at, from))
    else {
      const end = text.indexOf(')', from)
      if (end < 0) {
        add(text.slice(at).replaceAll('$$', '$'))
        return parts.join('')
      }
      add(read(text.slice(from, end)) ?? text.slice(at, end + 1))
      from = end + 1
    }
  }
  add(text.slice(from))
  return parts.join('')
}
