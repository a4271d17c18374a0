import type { Logger } from '../../../mesh/logger/logger.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import { mutatingwebhookconfigurations, validatingwebhookconfigurations } from '../../schema/generated/resources.ts'
import { isExempt } from '../match/match.ts'
import { isExemptWrite } from './exempt-writes.ts'
import { WebhookMetrics } from './metrics.ts'

/**
 * Asks the webhooks that people configured. While there are none, nothing is loaded and a write costs the look at a
 * number. Upstream: plugin/webhook/mutating and validating of k8s.io/apiserver/pkg/admission.
 */
export function webhooks(registry: Registry, judge: CelAuthorizer, log: Logger): AdmissionPlugin {
  const [mutating, validating] = [mutatingwebhookconfigurations, validatingwebhookconfigurations].map((ref) =>
    registry.cacheOf(registry.definitionOf(ref)),
  )
  const metrics = new WebhookMetrics()
  const common = { registry, judge, log, metrics }
  const isSpared = (request: AdmissionRequest) => isExempt(request.definition) || isExemptWrite(request)
  const mutate = async (request: AdmissionRequest) => {
    const { mutateByWebhooks } = await import('./mutating.ts')
    await mutateByWebhooks(request, { ...common, configurations: mutating! })
  }
  const validate = async (request: AdmissionRequest) => {
    const { validateByWebhooks } = await import('./validating.ts')
    await validateByWebhooks(request, { ...common, configurations: validating! })
  }
  return {
    name: 'AdmissionWebhook',
    seesAll: true,
    mutate: (request) => (mutating!.size === 0 || isSpared(request) ? undefined : mutate(request)),
    validate: (request) => (validating!.size === 0 || isSpared(request) ? undefined : validate(request)),
    samples: () => metrics.samples(),
  }
}
