/** Upstream: plugin/policy/mutating/dispatcher.go of k8s.io/apiserver/pkg/admission. */
import { conformValue } from '../../codec/body.ts'
import { ApiError } from '../../object/api-error.ts'
import { copyJson, isEqualJson, type JsonObject } from '../../object/json-value.ts'
import type { ApiObject } from '../../object/object.ts'
import { forbidden } from '../../object/status.ts'
import { PatchError } from '../../patch/patch-error.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import { admissionScope } from '../../schema/cel/admission.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import { compileCel } from '../../schema/cel/run/program.ts'
import { CelError } from '../../schema/cel/value/value.ts'
import type {
  MutatingAdmissionPolicyBindingSpec,
  MutatingAdmissionPolicySpec,
} from '../../schema/generated/types/admissionregistration-v1.ts'
import { type Conditions, compileConditions } from '../expression/conditions.ts'
import {
  Budget,
  type Expression,
  type ExpressionInput,
  evaluate,
  OutOfBudget,
  variablesOf,
} from '../expression/input.ts'
import { newVersion, takeVersion } from '../webhook/versioned.ts'
import { boundPolicies, type Items } from './bound.ts'
import { compileVariables, LazyVariables, type NamedExpression } from './compiled.ts'
import { PolicyEvaluation, type PolicyInvocation } from './evaluation.ts'
import type { PolicyMetrics } from './metrics.ts'
import { withApplyConfiguration, withOperations } from './patching.ts'

const mutationBudget = 10_000_000

interface Policies {
  registry: Registry
  judge: CelAuthorizer
  metrics: PolicyMetrics
  policies: Items
  bindings: Items
}

interface Binding {
  spec?: MutatingAdmissionPolicyBindingSpec
}

interface CompiledMutations {
  spec: MutatingAdmissionPolicySpec
  variables: NamedExpression[]
  matches(input: ExpressionInput): Conditions
  mutations: { expression: Expression; isPatch: boolean }[]
}

function compile(object: ApiObject): CompiledMutations {
  const { spec = {} } = object as { spec?: MutatingAdmissionPolicySpec }
  const hasParams = spec.paramKind !== undefined
  const { variables, types } = compileVariables(spec.variables ?? [], { hasParams, isPatch: true })
  const scope = admissionScope({ hasParams, isPatch: true, variables: types })
  return {
    spec,
    variables,
    matches: compileConditions(spec.matchConditions ?? [], { hasParams }),
    mutations: (spec.mutations ?? []).map(({ patchType, applyConfiguration, jsonPatch }) => {
      const isPatch = patchType === 'JSONPatch'
      const source = (isPatch ? jsonPatch : applyConfiguration)?.expression ?? ''
      return { expression: { source, program: compileCel(source, scope) }, isPatch }
    }),
  }
}

/** Which policies a change behind them concerns, as with webhooks. */
interface Rounds {
  asked: Set<string>
  again: Set<string>
  left: ApiObject | undefined
}

const roundsOf = new WeakMap<AdmissionRequest, Rounds>()

function askAgain(rounds: Rounds): void {
  for (const key of rounds.asked) rounds.again.add(key)
  rounds.asked.clear()
}

/** Each policy sees what those before it made. Throws ApiError when one fails that must not. */
export async function mutateByPolicies(request: AdmissionRequest, all: Policies): Promise<void> {
  const rounds = roundsOf.get(request) ?? { asked: new Set(), again: new Set(), left: undefined }
  roundsOf.set(request, rounds)
  if (request.isReinvoked && !isEqualJson(rounds.left, request.object)) askAgain(rounds)
  const evaluation = new PolicyEvaluation(request, all.registry, all.judge)
  const failures: string[] = []
  for (const { name, policy, bindings } of boundPolicies<CompiledMutations, Binding>(
    all.policies,
    all.bindings,
    compile,
  )) {
    for (const one of evaluation.cases({ name, policy, bindings })) {
      const by = one.name === undefined ? `policy "${name}"` : `policy '${name}' with binding '${one.name}'`
      const fail = (message: string) => failures.push(`${by} denied request: ${message}`)
      if ('message' in one) {
        fail(one.message)
        continue
      }
      const key = `${name}/${one.name}/${one.params?.metadata.namespace ?? ''}/${one.params?.metadata.name ?? ''}`
      if (request.isReinvoked && !rounds.again.has(key)) continue
      let lastMs = all.registry.clock.monotonicMs()
      const told = (error?: CelError) => {
        const beganMs = lastMs
        lastMs = all.registry.clock.monotonicMs()
        all.metrics.mutated({ policy: name, policy_binding: one.name }, error, (lastMs - beganMs) / 1000)
      }
      const { isChanged, errors } = await mutate(policy, one, evaluation, told)
      if (policy.spec.failurePolicy !== 'Ignore') for (const { message } of errors) fail(message)
      if (isChanged) {
        askAgain(rounds)
        request.isChanged = true
      }
      if (policy.spec.reinvocationPolicy === 'IfNeeded') rounds.asked.add(key)
    }
  }
  if (failures.length > 0) throw refusal(request, failures)
  rounds.left = copyJson(request.object)
}

function refusal({ definition, name }: AdmissionRequest, failures: string[]): ApiError {
  const { details } = forbidden(definition, name || 'Unknown', '')
  return new ApiError(403, 'Invalid', failures[0]!, { ...details, causes: failures.map((message) => ({ message })) })
}

async function mutate(
  policy: CompiledMutations,
  one: PolicyInvocation<Binding>,
  evaluation: PolicyEvaluation,
  /** How each mutation went. */
  told: (error?: CelError) => void,
): Promise<{ isChanged: boolean; errors: CelError[] }> {
  const { request } = evaluation
  const input = await evaluation.input(one)
  const { matches, errors } = policy.matches(input)
  if (!matches || errors.length > 0) return { isChanged: false, errors }
  const before = await newVersion(request, one.match)
  if (!before) return { isChanged: false, errors }
  const { match } = one
  const kind = match.definition.kind === match.kind.kind ? match.definition : match.kind
  let object = before
  const failed = (error: CelError) => {
    errors.push(error)
    told(error)
  }
  for (const { expression, isPatch } of policy.mutations) {
    const budget = new Budget(mutationBudget)
    const known = variablesOf({ ...input, object })
    const variables = { ...known, variables: new LazyVariables(policy.variables, known, budget) }
    try {
      const made = evaluate(expression, variables, budget)
      if (made instanceof CelError) {
        failed(made)
        continue
      }
      const patched = isPatch
        ? withOperations(object as JsonObject, made)
        : withApplyConfiguration(object as JsonObject, made, kind)
      object = conformValue(patched, kind).object as ApiObject
      told()
    } catch (error) {
      if (!(error instanceof OutOfBudget || error instanceof PatchError || error instanceof ApiError)) throw error
      failed(new CelError(error.message, error instanceof OutOfBudget ? error.code : undefined))
    }
  }
  const isChanged = !isEqualJson(before, object)
  if (isChanged) await takeVersion(request, match, object)
  return { isChanged, errors }
}
