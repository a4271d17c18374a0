/** What expressions of policies and webhooks are told of a request. Upstream: pkg/admission/plugin/cel of k8s.io/apiserver. */
import type { UserInfo } from '../../object/user.ts'
import {
  authorizerOf,
  type CelAuthorizer,
  type CheckedResource,
  requestResourceOf,
} from '../../schema/cel/library/authorizer.ts'
import type { Variables } from '../../schema/cel/run/frame.ts'
import type { Program } from '../../schema/cel/run/program.ts'
import { jsonValue } from '../../schema/cel/value/json.ts'
import { CelError, type Value } from '../../schema/cel/value/value.ts'

/** Plain objects; undefined where there is none. */
export interface ExpressionInput {
  object: unknown
  oldObject: unknown
  /** As an AdmissionReview has it, without the objects. */
  request: unknown
  namespaceObject?: unknown
  params?: unknown
  /** What they may ask of the rights of who sent the request. */
  authorizer?: { judge: CelAuthorizer; user: UserInfo; resource: CheckedResource }
}

export function variablesOf(input: ExpressionInput): Record<string, Value> {
  const { object, oldObject, request, namespaceObject, params, authorizer } = input
  return {
    object: jsonValue(object),
    oldObject: jsonValue(oldObject),
    request: jsonValue(request),
    namespaceObject: jsonValue(namespaceObject),
    params: jsonValue(params),
    ...(authorizer && {
      authorizer: authorizerOf(authorizer.judge, authorizer.user),
      'authorizer.requestResource': requestResourceOf(authorizer.judge, authorizer.user, authorizer.resource),
    }),
  }
}

const outOfBudget = 'validation failed due to running out of cost budget, no further validation rules will be run'

export class OutOfBudget extends Error {
  readonly code = 'out-of-budget'

  constructor() {
    super(outOfBudget)
  }
}

/** What the expressions of one policy or webhook may cost together. */
export class Budget {
  private left: number

  constructor(whole: number) {
    this.left = whole
  }

  take(cost: number): void {
    this.left -= cost
    if (this.left < 0) throw new OutOfBudget()
  }
}

/** An expression, or why it cannot be run. */
export interface Expression {
  source: string
  program: Program | { error: string }
}

/** Throws OutOfBudget. */
export function evaluate({ source, program }: Expression, variables: Variables, budget: Budget): Value {
  if ('error' in program) return new CelError(`compilation error: ${program.error}`, 'compile-error')
  const { value, cost } = program.evaluate(variables)
  budget.take(cost)
  return value instanceof CelError ? new CelError(`expression '${source}' resulted in error: ${value.message}`) : value
}
