import type { Logger } from '../../../mesh/logger/logger.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import {
  mutatingadmissionpolicies,
  mutatingadmissionpolicybindings,
  validatingadmissionpolicies,
  validatingadmissionpolicybindings,
} from '../../schema/generated/resources.ts'
import { isExempt } from '../match/match.ts'
import { isExemptWrite } from '../webhook/exempt-writes.ts'
import { PolicyMetrics } from './metrics.ts'

/**
 * Holds requests to the policies that people bind. While nothing is bound, nothing is loaded and a write costs the look
 * at a number. Upstream: plugin/policy of k8s.io/apiserver/pkg/admission.
 */
export function policies(registry: Registry, judge: CelAuthorizer, log: Logger): AdmissionPlugin {
  const cacheOf = (ref: Parameters<Registry['definitionOf']>[0]) => registry.cacheOf(registry.definitionOf(ref))
  const validating = {
    policies: cacheOf(validatingadmissionpolicies),
    bindings: cacheOf(validatingadmissionpolicybindings),
  }
  const mutating = { policies: cacheOf(mutatingadmissionpolicies), bindings: cacheOf(mutatingadmissionpolicybindings) }
  const metrics = new PolicyMetrics()
  const isSpared = (request: AdmissionRequest) => isExempt(request.definition) || isExemptWrite(request)
  const mutate = async (request: AdmissionRequest) => {
    const { mutateByPolicies } = await import('./mutating.ts')
    await mutateByPolicies(request, { registry, judge, metrics, ...mutating })
  }
  const validate = async (request: AdmissionRequest) => {
    const { validateByPolicies } = await import('./validating.ts')
    await validateByPolicies(request, { registry, judge, log, metrics, ...validating })
  }
  const checkPermissions = async (request: AdmissionRequest) => {
    const { checkParamPermissions } = await import('./param-permissions.ts')
    checkParamPermissions(request, registry, judge)
  }
  return {
    name: 'AdmissionPolicy',
    seesAll: true,
    mutate(request) {
      if (mutating.bindings.size === 0 || !request.object || isSpared(request)) return undefined
      return mutate(request)
    },
    validate(request) {
      // Policies themselves are spared by all others.
      if (isExempt(request.definition)) {
        return request.object && !request.context.isTrusted ? checkPermissions(request) : undefined
      }
      return validating.bindings.size === 0 || isSpared(request) ? undefined : validate(request)
    },
    samples: () => metrics.samples(),
  }
}
