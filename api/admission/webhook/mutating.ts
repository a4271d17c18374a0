import { conformValue } from '../../codec/body.ts'
import { ApiError } from '../../object/api-error.ts'
import { copyJson, goJson, isEqualJson, type JsonObject } from '../../object/json-value.ts'
import { parseExactJson } from '../../object/long-number.ts'
import type { ApiObject } from '../../object/object.ts'
import { jsonPatch } from '../../patch/json-patch.ts'
import { PatchError } from '../../patch/patch-error.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import { WebhookCallError } from '../../resource/call-webhook.ts'
import type { Match } from '../match/match.ts'
import { attributesFor, type CallContext, callWithFailurePolicy, internalError, matchedBy, sendReview } from './call.ts'
import { type ConfiguredWebhook, webhooksOf } from './configured.ts'
import { newVersion, takeVersion } from './versioned.ts'

/** Which webhooks a change behind them concerns. Upstream: webhookReinvokeContext. */
interface Rounds {
  /** Asked, and to be asked again should the object change. */
  asked: Set<string>
  again: Set<string>
  /** The object as the first round left it. */
  left: ApiObject | undefined
}

const roundsOf = new WeakMap<AdmissionRequest, Rounds>()

/** Asks one after the other; each sees what those before it made. Upstream: plugin/webhook/mutating/dispatcher.go. */
export async function mutateByWebhooks(request: AdmissionRequest, callContext: CallContext): Promise<void> {
  const rounds = roundsOf.get(request) ?? { asked: new Set(), again: new Set(), left: undefined }
  roundsOf.set(request, rounds)
  if (request.isReinvoked && !isEqualJson(rounds.left, request.object)) askAgain(rounds)
  const attributes = attributesFor(request, callContext)
  for (const [index, hook] of webhooksOf(callContext.configurations).entries()) {
    const match = await matchedBy(hook, request, attributes, callContext)
    if (!match || (request.isReinvoked && !rounds.again.has(hook.uid))) continue
    const place = `round_${request.isReinvoked ? 1 : 0}_index_${index}`
    let isChanged = false
    const ask = async () => {
      const { patch } = await sendReview(hook, match, request, attributes, callContext, true)
      isChanged = patch !== '' && (await patched(hook, match, request, patch, place))
    }
    try {
      await callWithFailurePolicy(hook, request, callContext, { type: 'admit', place }, ask)
    } finally {
      const told = { configuration: hook.configuration, webhook: hook.webhook.name, mutated: isChanged }
      request.context.annotate?.(`mutation.webhook.admission.k8s.io/${place}`, goJson(told))
    }
    if (isChanged) {
      askAgain(rounds)
      request.isChanged = true
    }
    if (hook.webhook.reinvocationPolicy === 'IfNeeded') rounds.asked.add(hook.uid)
  }
  if (request.isChanged && !request.isReinvoked) rounds.left = copyJson(request.object)
}

function askAgain(rounds: Rounds): void {
  for (const uid of rounds.asked) rounds.again.add(uid)
  rounds.asked.clear()
}

/** Whether the patch changed anything. Throws WebhookCallError for one that is none, ApiError. */
async function patched(
  hook: ConfiguredWebhook,
  match: Match,
  request: AdmissionRequest,
  text: string,
  place: string,
): Promise<boolean> {
  let operations: unknown
  try {
    operations = parseExactJson(text)
    if (!Array.isArray(operations)) throw new WebhookCallError('a JSON patch must be a list of operations')
  } catch (error) {
    throw new WebhookCallError(`received undecodable patch in webhook response: ${(error as Error).message}`)
  }
  if ((operations as unknown[]).length === 0) return false
  const before = await newVersion(request, match)
  if (!before) {
    const name = JSON.stringify(hook.webhook.name)
    throw internalError(
      `admission webhook ${name} attempted to modify the object, which is not supported for this operation`,
    )
  }
  try {
    const kind = match.definition.kind === match.kind.kind ? match.definition : match.kind
    const after = conformValue(jsonPatch(before, operations), kind).object as ApiObject
    const patch = (operations as JsonObject[]).map(inOrder)
    const told = { configuration: hook.configuration, webhook: hook.webhook.name, patch, patchType: 'JSONPatch' }
    request.context.annotate?.(`patch.webhook.admission.k8s.io/${place}`, goJson(told), 'Request')
    if (isEqualJson(before, after)) return false
    await takeVersion(request, match, after)
    return true
  } catch (error) {
    if (error instanceof PatchError || error instanceof ApiError) throw internalError(error.message)
    throw error
  }
}

/** As Go writes a map. */
const inOrder = (operation: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(operation).toSorted(([a], [b]) => (a < b ? -1 : 1)))
