/** matchConditions, of webhooks and of policies. Upstream: pkg/admission/plugin/webhook/matchconditions of k8s.io/apiserver. */
import { type AdmissionExpression, admissionScope } from '../../schema/cel/admission.ts'
import { compileCel } from '../../schema/cel/run/program.ts'
import { CelError } from '../../schema/cel/value/value.ts'
import { Budget, type ExpressionInput, evaluate, OutOfBudget, variablesOf } from './input.ts'

const conditionBudget = 2_500_000

export interface Condition {
  name: string
  expression: string
}

export interface Conditions {
  /** False as soon as one is false. With errors, and none false, the failure policy decides. */
  matches: boolean
  errors: CelError[]
}

export function compileConditions(
  conditions: readonly Condition[],
  options: AdmissionExpression = { hasParams: false },
): (input: ExpressionInput) => Conditions {
  const scope = admissionScope(options)
  const expressions = conditions.map(({ expression }) => ({
    source: expression,
    program: compileCel(expression, scope),
  }))
  return (input) => {
    const variables = variablesOf(input)
    const budget = new Budget(conditionBudget)
    const errors: CelError[] = []
    try {
      for (const one of expressions) {
        const value = evaluate(one, variables, budget)
        if (value === false) return { matches: false, errors: [] }
        if (value instanceof CelError) errors.push(value)
      }
    } catch (error) {
      if (!(error instanceof OutOfBudget)) throw error
      return { matches: true, errors: [new CelError(error.message, error.code)] }
    }
    return { matches: true, errors }
  }
}
