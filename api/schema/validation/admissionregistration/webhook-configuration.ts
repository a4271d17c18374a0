/** Upstream: validateMutatingWebhookConfiguration, validateValidatingWebhookConfiguration. */
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../generated/types/admissionregistration-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'
import { validateSelector } from '../rule/metadata.ts'
import { validateClientConfig, validateReviewVersions } from '../rule/webhook.ts'
import { matchPolicies, validateMatchConditions, validateRule } from './match.ts'

export const failurePolicies = ['Fail', 'Ignore']
export const reinvocationPolicies = ['IfNeeded', 'Never']

export function validateWebhooks(
  { webhooks = [] }: MutatingWebhookConfiguration | ValidatingWebhookConfiguration,
  errors: FieldErrors,
): void {
  const names = new Set<string>()
  for (const [i, hook] of webhooks.entries()) {
    validateWebhook(hook, `webhooks[${i}]`, errors)
    if (hook.name && names.has(hook.name)) errors.duplicate(`webhooks[${i}].name`, hook.name)
    names.add(hook.name)
  }
}

function validateWebhook(hook: MutatingWebhook | ValidatingWebhook, path: string, errors: FieldErrors): void {
  validateName(hook.name, `${path}.name`, errors)
  for (const [i, rule] of (hook.rules ?? []).entries()) validateRule(rule, `${path}.rules[${i}]`, errors)
  errors.supported(`${path}.failurePolicy`, hook.failurePolicy, failurePolicies)
  errors.supported(`${path}.matchPolicy`, hook.matchPolicy, matchPolicies)
  if (hook.sideEffects === undefined) errors.required(`${path}.sideEffects`, 'must specify one of None, NoneOnDryRun')
  errors.supported(`${path}.sideEffects`, hook.sideEffects, ['None', 'NoneOnDryRun'])
  const { timeoutSeconds = 10 } = hook
  if (timeoutSeconds < 1 || timeoutSeconds > 30) {
    errors.invalid(`${path}.timeoutSeconds`, timeoutSeconds, 'the timeout value must be between 1 and 30 seconds')
  }
  for (const name of ['namespaceSelector', 'objectSelector'] as const) {
    if (hook[name]) validateSelector(hook[name], `${path}.${name}`, errors)
  }
  if ('reinvocationPolicy' in hook) {
    errors.supported(`${path}.reinvocationPolicy`, hook.reinvocationPolicy, reinvocationPolicies)
  }
  validateClientConfig(hook.clientConfig ?? {}, `${path}.clientConfig`, errors)
  validateMatchConditions(hook.matchConditions, `${path}.matchConditions`, errors)
  validateReviewVersions(
    hook.admissionReviewVersions ?? [],
    `${path}.admissionReviewVersions`,
    errors,
    'must specify one of v1, v1beta1',
  )
}

function validateName(name: string, path: string, errors: FieldErrors): void {
  if (!name) {
    errors.required(path)
    return
  }
  const wrong = dnsSubdomain(name)
  if (wrong.length > 0) errors.invalid(path, name, wrong.join(','))
  else if (name.split('.', 3).length < 3) {
    errors.invalid(path, name, 'should be a domain with at least three segments separated by dots')
  }
}
