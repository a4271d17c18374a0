/**
 * What validating and mutating policies share: matching them to a request, and building the input of their expressions.
 */
import { ApiError } from '../../object/api-error.ts'
import type { ApiObject } from '../../object/object.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import { namespaces } from '../../schema/generated/resources.ts'
import type { MatchResources, ParamKind, ParamRef } from '../../schema/generated/types/admissionregistration-v1.ts'
import type { ExpressionInput } from '../expression/input.ts'
import { type Attributes, attributesOf } from '../match/attributes.ts'
import type { Match } from '../match/match.ts'
import { reviewOf } from '../match/review.ts'
import { newVersion, oldVersion } from '../webhook/versioned.ts'
import type { Bound } from './bound.ts'
import { ConfigurationError, paramsOf } from './params.ts'
import { matchResources } from './resources.ts'

interface Spec {
  paramKind?: ParamKind
  matchConstraints?: MatchResources
  failurePolicy?: string
}

interface Binding {
  spec?: { paramRef?: ParamRef; matchResources?: MatchResources }
}

/** One run of a policy. */
export interface PolicyInvocation<Of extends Binding> {
  binding: Of
  /** Of the binding. */
  name: string
  match: Match
  params: ApiObject | undefined
}

/** Why a policy cannot be evaluated. `name` is that of the misconfigured binding, if any. */
export interface PolicyMisconfiguration {
  name: string | undefined
  message: string
}

export class PolicyEvaluation {
  readonly request: AdmissionRequest
  private readonly attributes: Attributes
  private readonly registry: Registry
  private readonly judge: CelAuthorizer

  constructor(request: AdmissionRequest, registry: Registry, judge: CelAuthorizer) {
    this.request = request
    this.attributes = attributesOf(request)
    this.registry = registry
    this.judge = judge
  }

  /**
   * One invocation for each matching binding and each of its parameters, plus any misconfigurations that the
   * failurePolicy does not ignore.
   */
  cases<Of extends Binding>({
    policy,
    bindings,
  }: Bound<{ spec: Spec }, Of>): (PolicyInvocation<Of> | PolicyMisconfiguration)[] {
    const { request, attributes, registry } = this
    const { matchConstraints = {}, paramKind, failurePolicy } = policy.spec
    const objects = { object: request.object, oldObject: request.current }
    const found: (PolicyInvocation<Of> | PolicyMisconfiguration)[] = []
    let name: string | undefined
    const attempt = (run: () => void) => {
      try {
        run()
      } catch (error) {
        if (!(error instanceof ConfigurationError || error instanceof ApiError)) throw error
        const what = `failed to configure ${name === undefined ? 'policy' : 'binding'}: ${error.message}`
        if (failurePolicy !== 'Ignore') found.push({ name, message: what })
      }
    }
    let match: Match | undefined
    attempt(() => {
      match = matchResources(attributes, matchConstraints, objects, registry)
    })
    if (!match) return found
    for (const { name: own, binding } of bindings) {
      name = own
      attempt(() => {
        const { paramRef, matchResources: resources } = binding.spec ?? {}
        if (resources && !matchResources(attributes, resources, objects, registry)) return
        for (const params of paramsOf(paramKind, paramRef, attributes.namespace, registry)) {
          found.push({ binding, name: own, match: match!, params })
        }
      })
    }
    return found
  }

  async input({ match, params }: PolicyInvocation<Binding>): Promise<ExpressionInput> {
    const { request, attributes } = this
    const { definition, subresource, namespace, name, user } = attributes
    const { group, resource } = definition
    const isNamespace = group === '' && resource === 'namespaces'
    const place = isNamespace || namespace === '' ? undefined : request.view.get(namespaces, '', namespace)
    return {
      object: await newVersion(request, match),
      oldObject: await oldVersion(request, match),
      request: reviewOf(attributes, match),
      namespaceObject: place?.object,
      params,
      authorizer: { judge: this.judge, user, resource: { group, resource, subresource, namespace, name } },
    }
  }
}
