/** The authorizer that CEL expressions can query. Upstream: pkg/cel/library/authz.go of k8s.io/apiserver. */
import type { Attributes } from '../../../object/access-attributes.ts'
import type { UserInfo } from '../../../object/user.ts'
import { dnsLabel, dnsSubdomain } from '../../validation/rule/format.ts'
import { CelError, Opaque, type Value } from '../value/value.ts'

export interface CelAuthorizer {
  authorize(question: Attributes): { allowed: boolean; reason: string }
}

export type CheckedResource = Pick<Attributes, 'group' | 'resource' | 'subresource' | 'namespace' | 'name'>

/** All that was said of a question so far: of whom, of which group, resource and so on. */
class Check extends Opaque {
  readonly type: string
  readonly judge: CelAuthorizer
  readonly question: Attributes

  constructor(type: string, judge: CelAuthorizer, question: Attributes) {
    super()
    this.type = `kubernetes.authorization.${type}`
    this.judge = judge
    this.question = question
  }

  with(type: string, more: Partial<Attributes>): Check {
    return new Check(type, this.judge, { ...this.question, ...more })
  }

  equals(other: Value): boolean {
    return other === this
  }
}

class Decision extends Opaque {
  readonly type = 'kubernetes.authorization.Decision'
  readonly allowed: boolean
  readonly reason: string

  constructor({ allowed, reason }: { allowed: boolean; reason: string }) {
    super()
    this.allowed = allowed
    this.reason = reason
  }

  equals(other: Value): boolean {
    return other === this
  }
}

const nothing = { group: '', version: '*', resource: '', subresource: '', namespace: '', name: '', path: '' }

/** The variable `authorizer`. */
export function authorizerOf(judge: CelAuthorizer, user: UserInfo): Value {
  return new Check('Authorizer', judge, { ...nothing, user, verb: '', isResource: true })
}

/** The variable `authorizer.requestResource`. */
export function requestResourceOf(judge: CelAuthorizer, user: UserInfo, resource: CheckedResource): Value {
  return new Check('ResourceCheck', judge, { ...nothing, ...resource, user, verb: '', isResource: true })
}

function serviceAccount(check: Check, namespace: string, name: string): Value {
  if (dnsSubdomain(name).length > 0) return new CelError('Invalid service account name')
  if (dnsLabel(namespace).length > 0) return new CelError('Invalid service account namespace')
  const groups = ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  return check.with('Authorizer', { user: { name: `system:serviceaccount:${namespace}:${name}`, groups } })
}

/** Says one thing more of the resource. */
const more = (field: 'subresource' | 'namespace' | 'name') => (check: Check, value: string) =>
  check.with('ResourceCheck', { [field]: value })

// Roles know nothing of selectors: nobody is allowed more for having one.
const selector = (check: Check) => check

export const authorizerFunctions: Record<string, (...args: never[]) => Value> = {
  serviceAccount,
  path: (check: Check, path: string) =>
    path.trim() === ''
      ? new CelError('path must not be empty')
      : check.with('PathCheck', { path, isResource: false, version: '' }),
  group: (check: Check, group: string) => check.with('GroupCheck', { group }),
  resource: (check: Check, resource: string) =>
    resource.trim() === '' ? new CelError('resource must not be empty') : check.with('ResourceCheck', { resource }),
  subresource: more('subresource'),
  namespace: more('namespace'),
  name: more('name'),
  fieldSelector: selector,
  labelSelector: selector,
  check: ({ judge, question }: Check, verb: string) => new Decision(judge.authorize({ ...question, verb })),
  allowed: ({ allowed }: Decision) => allowed,
  reason: ({ reason }: Decision) => reason,
  error: () => '',
  errored: () => false,
}
