/** Upstream: plugin/policy/validating/{dispatcher,validator}.go of k8s.io/apiserver/pkg/admission. */
import type { Logger } from '../../../mesh/logger/logger.ts'
import { ApiError } from '../../object/api-error.ts'
import { goJson } from '../../object/json-value.ts'
import type { ApiObject } from '../../object/object.ts'
import { forbidden } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import { CelError, type CelErrorCode, type Value } from '../../schema/cel/value/value.ts'
import type {
  ValidatingAdmissionPolicyBindingSpec,
  ValidatingAdmissionPolicySpec,
} from '../../schema/generated/types/admissionregistration-v1.ts'
import { Budget, type ExpressionInput, evaluate, OutOfBudget, variablesOf } from '../expression/input.ts'
import { PolicyAnnotations } from './annotations.ts'
import { boundPolicies, type Items } from './bound.ts'
import { type CompiledPolicy, compilePolicy, LazyVariables } from './compiled.ts'
import { PolicyEvaluation, type PolicyInvocation } from './evaluation.ts'
import type { PolicyMetrics } from './metrics.ts'

/** For the expressions of a policy with one binding and one parameter. */
const policyBudget = 10_000_000
const maxMessageBytes = 5 * 1024

interface Policies {
  registry: Registry
  judge: CelAuthorizer
  log: Logger
  metrics: PolicyMetrics
  policies: Items
  bindings: Items
}

interface Denial {
  message: string
  reason?: string
  /** Set if the expression could not be evaluated. */
  code?: CelErrorCode
}

/** Of an expression that does not hold, or cannot be told to. */
interface Verdict extends Denial {
  /** Of the expression among the policy's. */
  index: number
  seconds: number
  /** An error that the failurePolicy makes nothing of. */
  isIgnored?: boolean
  /** Of an annotation: refused whatever the binding's actions are. */
  isOfAnnotation?: boolean
}

interface Binding {
  spec?: ValidatingAdmissionPolicyBindingSpec
}

/** All policies are asked; the first denial is told. Throws ApiError. */
export async function validateByPolicies(request: AdmissionRequest, all: Policies): Promise<void> {
  const evaluation = new PolicyEvaluation(request, all.registry, all.judge)
  const compile = (object: ApiObject) => compilePolicy((object as { spec?: ValidatingAdmissionPolicySpec }).spec ?? {})
  let first: Denial | undefined
  for (const bound of boundPolicies<CompiledPolicy, Binding>(all.policies, all.bindings, compile)) {
    const annotations = new PolicyAnnotations()
    for (const one of evaluation.cases(bound)) {
      const by = one.name === undefined ? '' : ` with binding '${one.name}'`
      const title = `ValidatingAdmissionPolicy '${bound.name}'${by} denied request:`
      if ('message' in one) {
        first ??= { message: `${title} ${one.message}` }
        continue
      }
      const nowMs = () => all.registry.clock.monotonicMs()
      for (const verdict of verdicts(bound.policy, await evaluation.input(one), annotations, nowMs)) {
        if (!act(bound.name, one, verdict, request, all)) continue
        first ??= { message: `${title} ${verdict.message}`, reason: verdict.reason }
      }
    }
    annotations.publish(bound.name, request.context)
  }
  if (first) throw refusal(request, first)
}

/** Upstream: reasonToCode. */
const codes: Record<string, number | undefined> = { Unauthorized: 401, Forbidden: 403, RequestEntityTooLarge: 413 }

function refusal({ definition, name, object }: AdmissionRequest, { message, reason = 'Invalid' }: Denial): ApiError {
  const shown = name || object?.metadata.name || object?.metadata.generateName || 'Unknown'
  const { message: text, details } = forbidden(definition, shown, message)
  return new ApiError(codes[reason] ?? 422, reason, text, { ...details, causes: [{ message }] })
}

/** Whether the request is refused for it. */
function act(
  policy: string,
  { binding, name }: PolicyInvocation<Binding>,
  { message, code, index, seconds, isIgnored, isOfAnnotation }: Verdict,
  { context }: AdmissionRequest,
  { metrics, log }: Policies,
): boolean {
  const tell = (action: Parameters<PolicyMetrics['checked']>[2]) =>
    metrics.checked({ policy, policy_binding: name }, { code }, action, seconds)
  if (isIgnored) {
    tell('allow')
    return false
  }
  const validationActions = isOfAnnotation ? ['Deny'] : (binding.spec?.validationActions ?? [])
  if (validationActions.includes('Warn')) {
    context.warn(`Validation failed for ValidatingAdmissionPolicy '${policy}' with binding '${name}': ${message}`)
    tell('warn')
  }
  if (validationActions.includes('Audit')) {
    const failure = { message, policy, binding: name, expressionIndex: index, validationActions }
    if (context.annotate) context.annotate(failureKey, goJson([failure]))
    else log.info('a request fails a policy', { policy, binding: name })
    tell('audit')
  }
  if (validationActions.includes('Deny')) tell('deny')
  return validationActions.includes('Deny')
}

const failureKey = 'validation.policy.admission.k8s.io/validation_failure'

/** What the policy has against the request. */
function verdicts(
  policy: CompiledPolicy,
  input: ExpressionInput,
  annotations: PolicyAnnotations,
  nowMs: () => number,
): Verdict[] {
  let lastMs = nowMs()
  const verdict = (denial: Denial, index = 0): Verdict => {
    const beganMs = lastMs
    lastMs = nowMs()
    return { ...denial, index, seconds: (lastMs - beganMs) / 1000 }
  }
  const isIgnored = policy.spec.failurePolicy === 'Ignore'
  const failed = ({ message, code }: Denial, index = 0) => ({ ...verdict({ message, code }, index), isIgnored })
  const { matches, errors } = policy.matches(input)
  if (errors.length > 0)
    return [
      failed(errors.length === 1 ? errors[0]! : { message: `[${errors.map(({ message }) => message).join(', ')}]` }),
    ]
  if (!matches) return []
  const budget = new Budget(policyBudget)
  const known = variablesOf(input)
  const variables = { ...known, variables: new LazyVariables(policy.variables, known, budget) }
  try {
    const found = policy.validations.flatMap((one, index) => {
      const value = evaluate(one.expression, variables, budget)
      if (value === true) return []
      if (value instanceof CelError) return [failed(value, index)]
      if (value !== false) return [failed({ message: 'must evaluate to bool' }, index)]
      const { reason } = one.validation
      return [verdict({ message: messageOf(one, variables, budget), ...(reason && { reason }) }, index)]
    })
    const wrong = annotations.add(policy, variables)
    return [...found, ...wrong.map((error) => ({ ...failed(error), isOfAnnotation: true }))]
  } catch (error) {
    if (error instanceof OutOfBudget) return [failed(error)]
    throw error
  }
}

function messageOf(
  { validation, message }: CompiledPolicy['validations'][number],
  variables: Record<string, Value>,
  budget: Budget,
): string {
  const value = message && evaluate(message, variables, budget)
  const text = typeof value === 'string' ? value.trim() : ''
  if (text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= maxMessageBytes) return text
  return validation.message?.trim() || `failed expression: ${validation.expression.trim()}`
}
