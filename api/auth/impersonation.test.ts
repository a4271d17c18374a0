import { expect, test } from 'bun:test'
import type { Attributes } from '../object/access-attributes.ts'
import type { UserInfo } from '../object/user.ts'
import type { Authorizer } from './authorizer.ts'
import { impersonated } from './impersonation.ts'

const caller: UserInfo = { name: 'caller', groups: [] }

/** Who a request is made as, and what the caller was asked to be allowed. */
function ask(lines: [string, string][], allowed: (attributes: Attributes) => boolean = () => true) {
  const asked: string[] = []
  const authorizer: Authorizer = {
    authorize(attributes) {
      const { group, resource, subresource, namespace, name } = attributes
      asked.push([group, resource, subresource, namespace, name].join('|'))
      return { allowed: allowed(attributes), reason: '' }
    },
    rulesFor: () => [],
  }
  const headers = new Headers()
  for (const [name, value] of lines) headers.append(`Impersonate-${name}`, value)
  return { user: impersonated(caller, headers, authorizer), asked }
}

const groupsOf = (...lines: [string, string][]) => ask(lines).user.groups

// As legacyImpersonationMode of k8s.io/apiserver/pkg/endpoints/filters/impersonation.
test('who did not authenticate gets no group of those who did', () => {
  expect(groupsOf(['User', 'bob'])).toEqual(['system:authenticated'])
  expect(groupsOf(['User', 'bob'], ['Group', 'cooks'])).toEqual(['cooks', 'system:authenticated'])
  expect(groupsOf(['User', 'bob'], ['Group', 'system:unauthenticated'])).toEqual(['system:unauthenticated'])
  expect(groupsOf(['User', 'system:anonymous'])).toEqual(['system:unauthenticated'])
})

test('a service account is one in its namespace, and what only looks so is a user', () => {
  const account = ask([['User', 'system:serviceaccount:shop:till']])
  expect(account.asked).toEqual(['|serviceaccounts||shop|till'])
  expect(account.user.groups).toEqual(['system:serviceaccounts', 'system:serviceaccounts:shop', 'system:authenticated'])
  for (const name of ['system:serviceaccount:shop', 'system:serviceaccount:a:b:c', 'system:serviceaccount:A/b:c']) {
    expect(ask([['User', name]]).asked).toEqual([`|users|||${name}`])
  }
})

test('each value of each header has to be allowed', () => {
  const { user, asked } = ask([
    ['User', 'bob'],
    ['Group', 'cn=cooks,dc=shop'],
    ['Group', 'waiters'],
    ['Uid', '7'],
    ['Extra-Example.com%2fScope', 'read'],
    ['Extra-example.com%2Fscope', 'write'],
    ['Extra-__proto__', 'x'],
  ])
  expect(asked).toEqual([
    '|users|||bob',
    '|groups|||cn=cooks,dc=shop',
    '|groups|||waiters',
    'authentication.k8s.io|uids|||7',
    'authentication.k8s.io|userextras|__proto__||x',
    'authentication.k8s.io|userextras|example.com/scope||read',
    'authentication.k8s.io|userextras|example.com/scope||write',
  ])
  expect(user.groups).toEqual(['cn=cooks,dc=shop', 'waiters', 'system:authenticated'])
  expect(user.extra?.['example.com/scope']).toEqual(['read', 'write'])
})

test('what is refused is named with its group; nobody but a user has groups, uid or extra', () => {
  const extra: [string, string] = ['Extra-scope', 'all']
  const refuse = () => ask([['User', 'bob'], extra], ({ resource }) => resource === 'users')
  expect(refuse).toThrow(
    'userextras.authentication.k8s.io "all" is forbidden: User "caller" cannot impersonate resource "userextras/scope" in API group "authentication.k8s.io" at the cluster scope',
  )
  for (const line of [extra, ['Group', ''], ['Uid', '7']] as [string, string][]) {
    expect(() => ask([line])).toThrow('without impersonating a user')
  }
})

test('deferred work is checked against the credential of the real caller', () => {
  expect(ask([['User', 'somebody-else']]).user.credential?.name).toBe(ask([]).user.name)
})
