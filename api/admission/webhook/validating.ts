import type { AdmissionRequest } from '../../resource/admission.ts'
import { attributesFor, type CallContext, callWithFailurePolicy, matchedBy, sendReview } from './call.ts'
import { webhooksOf } from './configured.ts'

/** Asks all at once, and throws the first refusal. Upstream: plugin/webhook/validating/dispatcher.go. */
export async function validateByWebhooks(request: AdmissionRequest, callContext: CallContext): Promise<void> {
  const attributes = attributesFor(request, callContext)
  const questions = []
  for (const hook of webhooksOf(callContext.configurations)) {
    const match = await matchedBy(hook, request, attributes, callContext)
    if (match) questions.push({ hook, match })
  }
  const answers = questions.map(({ hook, match }, index) =>
    callWithFailurePolicy(hook, request, callContext, { type: 'validating', place: `round_0_index_${index}` }, () =>
      sendReview(hook, match, request, attributes, callContext, false),
    ),
  )
  // All are heard out: what a refused request has begun somewhere is over when its client is told.
  for (const result of await Promise.allSettled(answers)) if (result.status === 'rejected') throw result.reason
}
