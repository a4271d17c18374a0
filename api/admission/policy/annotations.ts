import type { WriteContext } from '../../resource/definition.ts'
import { CelError, type Value } from '../../schema/cel/value/value.ts'
import { Budget, evaluate } from '../expression/input.ts'
import type { CompiledPolicy } from './compiled.ts'

const annotationsBudget = 10_000_000
const maxValueLength = 10 * 1024

/** What the auditAnnotations of one policy say of a request, for all its bindings and parameters together. */
export class PolicyAnnotations {
  readonly #values = new Map<string, Set<string>>()

  /** Gives what is wrong. Throws OutOfBudget. */
  add({ annotations }: CompiledPolicy, variables: Record<string, Value>): CelError[] {
    const budget = new Budget(annotationsBudget)
    return annotations.flatMap(({ annotation, expression }) => {
      const value = evaluate(expression, variables, budget)
      if (value instanceof CelError) return [value]
      if (value !== null && typeof value !== 'string')
        return [new CelError('valueExpression must evaluate to string or null')]
      const text = (value ?? '').trim().slice(0, maxValueLength)
      if (text === '') return []
      const known = this.#values.get(annotation.key) ?? new Set()
      this.#values.set(annotation.key, known.add(text))
      return []
    })
  }

  publish(policy: string, { annotate }: WriteContext): void {
    for (const [key, values] of this.#values) annotate?.(`${policy}/${key}`, [...values].join(', '))
  }
}
