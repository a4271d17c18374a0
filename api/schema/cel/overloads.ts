import type { Overload } from './functions.ts'
import { type Bindings, type CelType, dynType, isSameType, withParams } from './type.ts'

/**
 * Selects the overloads that accept these argument types. `result` is their common result type: `dyn` if they differ, and
 * undefined if no overload matches.
 */
export function resolveOverloads(
  candidates: readonly Overload[],
  types: CelType[],
  isMember: boolean,
  bindings: Bindings,
): { overloads: Overload[]; result: CelType | undefined } {
  let result: CelType | undefined
  const overloads: Overload[] = []
  for (const overload of candidates) {
    if (overload.isMember !== isMember || overload.args.length !== types.length) continue
    const fresh = new Map(overload.params.map((param) => [param, bindings.fresh()]))
    const wanted = overload.args.map((arg) => substitute(arg, fresh))
    if (!bindings.fits(types, wanted)) continue
    overloads.push(overload)
    const found = bindings.resolve(substitute(overload.result, fresh))
    if (!result) result = found
    else if (result.kind !== 'dyn' && !isSameType(result, found)) result = dynType
  }
  return { overloads, result }
}

function substitute(type: CelType, params: ReadonlyMap<string, CelType>): CelType {
  if (type.kind === 'param') return params.get(type.name) ?? type
  return withParams(type, (param) => substitute(param, params))
}
