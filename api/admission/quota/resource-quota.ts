import { modified } from '../../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import { resourcequotas } from '../../schema/generated/resources.ts'
import { evaluatorOf } from '../../schema/quota/evaluators.ts'
import { limitedResources } from './limited-resources.ts'
import { mark, markOf } from './marks.ts'
import { QuotaQueues } from './quota-queues.ts'

/**
 * Nobody uses more of a namespace than its quotas grant. What a write uses is added to their status in the transaction
 * of the write itself, or of several writes before them: so two nodes cannot both give away what is left. What is freed the
 * leader's loop gives back. Source: k8s.io/apiserver/pkg/admission/plugin/resourcequota/controller.go.
 */
export function resourceQuota(registry: Registry): AdmissionPlugin {
  const lines = new QuotaQueues(registry)
  return {
    name: 'ResourceQuota',
    validate(request) {
      const { operation, definition, subresource, namespace, object, current, view } = request
      if (operation === 'DELETE' || !definition.namespaced || !object) return undefined
      limitedResources.check(request)
      if (definition.resource === 'resourcequotas' && subresource === 'status') return recount(registry, request)
      if (view.list(resourcequotas, namespace).length === 0 && limitedResources.in(view).length === 0) return undefined
      const evaluator = evaluatorOf(definition)
      if (!evaluator?.handles({ subresource, object, current })) return undefined
      return lines.charge(request, evaluator)
    },
  }
}

/**
 * Usage that was counted anew: writes that were charged before are decided again, unless they are counted. A count tells by its cause
 * what it has seen. Throws ApiError 409 when something was made since.
 */
function recount(registry: Registry, request: AdmissionRequest): void {
  const { definition, namespace, name, context, draft } = request
  if (context.dryRun) return
  if (context.cause !== undefined) {
    const used = markOf(registry, 'used', namespace)
    if (used.revision > context.cause) throw modified(definition, name)
    draft.preconditions.push(used)
  }
  draft.changes.push(mark('counted', namespace))
}
