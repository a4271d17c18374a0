import type { Logger } from '../../../mesh/logger/logger.ts'
import { type ObjectMeta, valueAt } from '../../object/object.ts'
import { forbidden, qualifiedResource } from '../../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import { namespaces, pods } from '../../schema/generated/resources.ts'
import type { Container, Pod, PodSpec } from '../../schema/generated/types/core-v1.ts'
import { textOf, violationsOf } from './checks.ts'
import { podSecurityConfiguration } from './configuration.ts'
import { warningsOf } from './existing-pods.ts'
import { podSpecs } from './pod-specs.ts'
import {
  isFullyPrivileged,
  isStricter,
  type LevelAndVersion,
  labelledModes,
  nameOf,
  type Policy,
  policyOf,
  prefix,
} from './policy.ts'
import { type CheckedPod, checkedPod } from './violation.ts'

/** Of the object and what is not done to its containers. */
const judgedSubresources = new Set(['', 'ephemeralcontainers', 'resize'])

/**
 * Holds pods to the level that the labels of their namespace name, and warns who writes a template of such that would
 * be refused. What is audited is noted in the audit log, or in the node's log where that does not tell of the request. Source:
 * k8s.io/pod-security-admission/admission.
 */
export function podSecurity(log: Logger): AdmissionPlugin {
  return {
    name: 'PodSecurity',
    validate(request) {
      const { operation, definition, subresource, object, view, context, draft } = request
      if (operation === 'DELETE') return undefined
      podSecurityConfiguration.check(request)
      const resource = qualifiedResource(definition)
      if (resource === 'namespaces') return warnOfNamespace(request)
      const path = podSpecs[resource]
      const isPod = resource === 'pods'
      // Templates are only warned of, and nobody in this process reads that.
      const isJudged = isPod ? judgedSubresources.has(subresource) : subresource === '' && !context.isTrusted
      if (!path || !isJudged) return undefined
      const { defaults, exemptions } = podSecurityConfiguration.in(view)
      const namespace = view.get(namespaces, '', request.namespace)
      const policy = policyOf(namespace?.object.metadata.labels, defaults)
      const isSpared = exemptions.namespaces.includes(request.namespace)
      if (isSpared || exemptions.usernames.includes(context.user.name)) {
        context.annotate?.(`${prefix}exempt`, isSpared ? 'namespace' : 'user')
        return undefined
      }
      if (isFullyPrivileged(policy)) {
        if (isPod) context.annotate?.(`${prefix}enforce-policy`, nameOf(policy.enforce))
        return undefined
      }
      if (isPod && !isNewToJudge(request)) return undefined
      const spec = valueAt(object, path) as PodSpec | undefined
      if (!spec) return undefined
      if (exemptions.runtimeClasses.includes(spec.runtimeClassName ?? '')) {
        context.annotate?.(`${prefix}exempt`, 'runtimeClass')
        return undefined
      }
      // Labels that change meanwhile hold for this pod too.
      if (isPod && namespace) draft.preconditions.push({ key: namespace.key, revision: namespace.revision })
      const metadata = valueAt(object, [...path.slice(0, -1), 'metadata']) as ObjectMeta | undefined
      judge(request, policy, checkedPod(metadata, spec), log)
      return undefined
    },
  }
}

function judge(request: AdmissionRequest, policy: Policy, pod: CheckedPod, log: Logger): void {
  const { definition, namespace, name, context } = request
  const said = (level: LevelAndVersion) => {
    const text = textOf(violationsOf(pod, level))
    return text && `violate PodSecurity "${nameOf(level)}": ${text}`
  }
  const isPod = definition.resource === 'pods'
  if (isPod) context.annotate?.(`${prefix}enforce-policy`, nameOf(policy.enforce))
  const audited = said(policy.audit)
  if (audited && context.annotate) context.annotate(`${prefix}audit-violations`, `would ${audited}`)
  else if (audited) {
    const { resource } = definition
    log.info('a pod violates the Pod Security audit level', {
      resource,
      namespace,
      name,
      user: context.user.name,
      why: audited,
    })
  }
  const enforced = isPod ? said(policy.enforce) : ''
  if (enforced) throw forbidden(definition, name, enforced.replace('violate', 'violates'))
  const warned = said(policy.warn)
  if (warned) context.warn(`would ${warned}`)
}

/** Pods that were there before the labels live on: only other images and more containers are judged anew. */
export function isNewToJudge({ object, current }: AdmissionRequest): boolean {
  if (!current) return true
  const [spec, before] = [object, current].map((pod) => (pod as Pod).spec)
  const imagesOf = (containers: Pick<Container, 'image'>[] = []) => containers.map(({ image }) => image).join('\n')
  if (imagesOf(spec?.containers) !== imagesOf(before?.containers)) return true
  if (imagesOf(spec?.initContainers) !== imagesOf(before?.initContainers)) return true
  const known = new Map(before?.ephemeralContainers?.map(({ name, image }) => [name, image]))
  return (spec?.ephemeralContainers ?? []).some(({ name, image }) => !known.has(name) || known.get(name) !== image)
}

/** Of pods that stand already, when it gets stricter; and of labels that do nothing where it is exempt. */
function warnOfNamespace(request: AdmissionRequest): Promise<void> | undefined {
  const { subresource, object, current, name, view, context } = request
  if (subresource !== '' || context.isTrusted) return undefined
  const { defaults, exemptions } = podSecurityConfiguration.in(view)
  const policy = policyOf(object?.metadata.labels, defaults)
  const { enforce } = policy
  const before = current && policyOf(current.metadata.labels, defaults).enforce
  const isAsStrict = before?.minor === enforce.minor && !isStricter(enforce.level, before.level)
  if (before && (enforce.level === 'privileged' || isAsStrict)) return undefined
  if (exemptions.namespaces.includes(name)) {
    const labels = labelledModes(object?.metadata.labels, policy)
    const ignored = `namespace "${name}" is exempt from Pod Security, and the policy (${labels}) will be ignored`
    if (labels !== '') context.warn(ignored)
    return undefined
  }
  if (!before) return undefined
  return warningsOf(name, view.list(pods, name) as Pod[], enforce).then((warnings) => {
    for (const warning of warnings) context.warn(warning)
  })
}
