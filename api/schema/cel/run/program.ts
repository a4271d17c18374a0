/** Expressions that can be run. */
import { type CelScope, checkCel } from '../checker.ts'
import type { CelType } from '../type.ts'
import { BudgetExceeded, withSteps } from '../value/budget.ts'
import { CelError, type Value } from '../value/value.ts'
import { ConstantError } from './call.ts'
import { compileTree } from './compile.ts'
import { Frame, type Variables } from './frame.ts'

/** The most that one run may cost: about a tenth of a second. */
const perCallLimit = 1_000_000

interface Outcome {
  /** A CelError when it failed. */
  value: Value
  cost: number
  /** It was ended. */
  isExceeded: boolean
}

export interface Program {
  type: CelType
  /** The variables that it uses. */
  names: ReadonlySet<string>
  evaluate(variables: Variables, limit?: number): Outcome
}

export function compileCel(source: string, scope: CelScope): Program | { error: string } {
  const checked = checkCel(source, scope)
  if (checked.error !== undefined) return { error: `compilation failed: ${checked.error}` }
  const { type, names, tree } = checked
  try {
    const run = compileTree(tree)
    const evaluate = (variables: Variables, limit = perCallLimit): Outcome => {
      const frame = new Frame(variables, limit)
      try {
        const { value, leastCost } = withSteps(() => run(frame))
        return { value, cost: Math.max(frame.cost, leastCost), isExceeded: false }
      } catch (error) {
        if (!(error instanceof BudgetExceeded)) throw error
        return { value: new CelError(error.message, 'out-of-budget'), cost: frame.cost, isExceeded: true }
      }
    }
    return { type, names, evaluate }
  } catch (error) {
    if (error instanceof ConstantError) return { error: `program instantiation failed: ${error.message}` }
    throw error
  }
}
