import type { UserInfo } from '../../object/user.ts'
import type {
  FlowSchema,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from '../../schema/generated/types/flowcontrol-v1.ts'
import type { RequestInfo } from '../request/request-info.ts'

/** The attributes of a request that FlowSchemas match on. */
export type RequestDigest = Pick<
  RequestInfo,
  'isResource' | 'verb' | 'group' | 'resource' | 'subresource' | 'namespace' | 'path'
>

/** Whether a FlowSchema is for this request. Source: k8s.io/apiserver/pkg/util/flowcontrol/rule.go. */
export function matchesFlowSchema({ spec }: FlowSchema, user: UserInfo, asked: RequestDigest): boolean {
  return (spec?.rules ?? []).some(
    (rules) => rules.subjects.some((one) => isSubject(one, user)) && isRuled(rules, asked),
  )
}

/** Whether it is for any request of this user. */
export function matchesUser({ spec }: FlowSchema, user: UserInfo): boolean {
  return (spec?.rules ?? []).some(({ subjects }) => subjects.some((one) => isSubject(one, user)))
}

function isRuled(
  { resourceRules = [], nonResourceRules = [] }: PolicyRulesWithSubjects,
  asked: RequestDigest,
): boolean {
  if (asked.isResource) return resourceRules.some((rule) => isResourceRuled(rule, asked))
  return nonResourceRules.some(({ verbs, nonResourceURLs }) => {
    return has(verbs, asked.verb) && nonResourceURLs.some((path) => isBelow(path, asked.path))
  })
}

function isResourceRuled(
  rule: ResourcePolicyRule,
  { verb, group, resource, subresource, namespace }: RequestDigest,
): boolean {
  if (!has(rule.verbs, verb) || !has(rule.apiGroups, group)) return false
  if (!has(rule.resources, subresource === '' ? resource : `${resource}/${subresource}`)) return false
  return namespace === '' ? rule.clusterScope === true : has(rule.namespaces ?? [], namespace)
}

/** `*` stands alone in its list: validation sees to it. */
const has = (list: readonly string[], wanted: string) => list.includes(wanted) || (list.length === 1 && list[0] === '*')

/** A path means all below it too, with or without a `*` at its end. */
function isBelow(rule: string, path: string): boolean {
  if (rule === '*' || rule === path) return true
  const prefix = rule.endsWith('*') ? rule.slice(0, -1) : rule
  return path.startsWith(prefix.endsWith('/') ? prefix : `${prefix}/`)
}

const accounts = 'system:serviceaccount:'

function isSubject({ kind, user, group, serviceAccount }: Subject, { name, groups }: UserInfo): boolean {
  if (kind === 'User') return user !== undefined && (user.name === '*' || user.name === name)
  if (kind === 'Group') return group !== undefined && (group.name === '*' || groups.includes(group.name))
  if (kind !== 'ServiceAccount' || !serviceAccount || !name.startsWith(accounts)) return false
  const ofNamespace = `${accounts}${serviceAccount.namespace}:`
  if (serviceAccount.name === '*') return name.startsWith(ofNamespace)
  return name === ofNamespace + serviceAccount.name
}
