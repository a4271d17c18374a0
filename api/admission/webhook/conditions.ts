import { forbidden } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import { compileConditions } from '../expression/conditions.ts'
import type { Attributes } from '../match/attributes.ts'
import type { Match } from '../match/match.ts'
import { reviewOf } from '../match/review.ts'
import type { ConfiguredWebhook } from './configured.ts'
import { newVersion, oldVersion } from './versioned.ts'

const compiled = new WeakMap<ConfiguredWebhook, ReturnType<typeof compileConditions>>()

/**
 * Whether the webhook's matchConditions let it be asked. Upstream: matcher.Match of plugin/webhook/matchconditions.
 * Throws Forbidden where one cannot be evaluated, none is false, and the webhook must not be left out.
 */
export async function meetsConditions(
  hook: ConfiguredWebhook,
  request: AdmissionRequest,
  attributes: Attributes,
  match: Match,
  judge: CelAuthorizer,
): Promise<boolean> {
  const { matchConditions = [], failurePolicy } = hook.webhook
  const evaluate = compiled.get(hook) ?? compileConditions(matchConditions)
  compiled.set(hook, evaluate)
  const { definition, user, subresource, namespace, name } = attributes
  const { group, resource } = definition
  const { matches, errors } = evaluate({
    object: await newVersion(request, match),
    oldObject: await oldVersion(request, match),
    request: reviewOf(attributes, match),
    authorizer: { judge, user, resource: { group, resource, subresource, namespace, name } },
  })
  if (!matches || errors.length === 0) return matches
  if (failurePolicy === 'Ignore') return false
  const messages = errors.map(({ message }) => message).join(', ')
  throw forbidden(definition, name, errors.length === 1 ? messages : `[${messages}]`)
}
