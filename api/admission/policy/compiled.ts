/** A policy's expressions, compiled once. Upstream: compilePolicy in plugin/policy/validating of k8s.io/apiserver/pkg/admission. */
import { type AdmissionExpression, admissionScope, variableType } from '../../schema/cel/admission.ts'
import { compileCel } from '../../schema/cel/run/program.ts'
import type { CelType } from '../../schema/cel/type.ts'
import { dynType } from '../../schema/cel/type.ts'
import { CelError, CelMap, type Value } from '../../schema/cel/value/value.ts'
import type {
  AuditAnnotation,
  ValidatingAdmissionPolicySpec,
  Validation,
  Variable,
} from '../../schema/generated/types/admissionregistration-v1.ts'
import { type Conditions, compileConditions } from '../expression/conditions.ts'
import { type Budget, type Expression, type ExpressionInput, evaluate } from '../expression/input.ts'

export interface NamedExpression extends Expression {
  name: string
}

export interface CompiledPolicy {
  spec: ValidatingAdmissionPolicySpec
  variables: NamedExpression[]
  matches(input: ExpressionInput): Conditions
  validations: { validation: Validation; expression: Expression; message: Expression | undefined }[]
  annotations: { annotation: AuditAnnotation; expression: Expression }[]
}

export function compilePolicy(spec: ValidatingAdmissionPolicySpec): CompiledPolicy {
  const hasParams = spec.paramKind !== undefined
  const { variables, types } = compileVariables(spec.variables ?? [], { hasParams })
  const compile = (source: string, hasAuthorizer = true): Expression => ({
    source,
    program: compileCel(source, admissionScope({ hasParams, hasAuthorizer, variables: types })),
  })
  return {
    spec,
    variables,
    matches: compileConditions(spec.matchConditions ?? [], { hasParams }),
    validations: (spec.validations ?? []).map((validation) => ({
      validation,
      expression: compile(validation.expression),
      message: validation.messageExpression ? compile(validation.messageExpression, false) : undefined,
    })),
    annotations: (spec.auditAnnotations ?? []).map((annotation) => ({
      annotation,
      expression: compile(annotation.valueExpression),
    })),
  }
}

/** Each may use those before it. */
export function compileVariables(
  variables: readonly Variable[],
  options: AdmissionExpression,
): { variables: NamedExpression[]; types: ReadonlyMap<string, CelType> } {
  const types = new Map<string, CelType>()
  const compiled = variables.map(({ name, expression }) => {
    const program = compileCel(expression, admissionScope({ ...options, variables: new Map(types) }))
    types.set(name, 'type' in program ? variableType(program.type) : dynType)
    return { name, source: expression, program }
  })
  return { variables: compiled, types }
}

/** `variables` in an expression: each is reckoned when it is first asked for. */
export class LazyVariables extends CelMap {
  private readonly expressions: readonly NamedExpression[]
  private readonly budget: Budget
  private readonly known = new Map<string, Value>()
  private readonly all: Record<string, Value>

  constructor(expressions: readonly NamedExpression[], others: Record<string, Value>, budget: Budget) {
    super()
    this.expressions = expressions
    this.budget = budget
    this.all = { ...others, variables: this }
  }

  get size(): number {
    return this.expressions.length
  }

  get(key: Value): Value | undefined {
    const known = this.known.get(key as string)
    if (known !== undefined) return known
    const expression = this.expressions.find(({ name }) => name === key)
    if (!expression) return undefined
    const found = evaluate(expression, this.all, this.budget)
    const value =
      found instanceof CelError
        ? new CelError(`composited variable ${JSON.stringify(key)} fails to evaluate: ${found.message}`)
        : found
    this.known.set(expression.name, value)
    return value
  }

  *keys(): Generator<string> {
    for (const { name } of this.expressions) yield name
  }
}
