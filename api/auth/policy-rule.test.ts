import { expect, test } from 'bun:test'
import type { Attributes } from '../object/access-attributes.ts'
import { ruleAllows, uncovered } from './policy-rule.ts'

// Cases after kubernetes/pkg/registry/rbac/validation and pkg/apis/rbac/v1/evaluation_helpers.

const user = { name: 'u', groups: [] }
const ask = (text: string): Attributes => {
  const [verb = '', group = '', resource = '', name = ''] = text.split(' ')
  const [plain = '', subresource = ''] = resource.split('/')
  if (group.startsWith('/')) {
    return {
      user,
      verb,
      isResource: false,
      path: group,
      group: '',
      version: '',
      resource: '',
      subresource: '',
      namespace: '',
      name: '',
    }
  }
  return {
    user,
    verb,
    isResource: true,
    path: '',
    version: 'v1',
    namespace: 'ns',
    group: group === 'core' ? '' : group,
    resource: plain,
    subresource,
    name,
  }
}

const rule = (verbs: string, apiGroups: string, resources: string, names?: string) => ({
  verbs: verbs.split(','),
  apiGroups: apiGroups.split(',').map((group) => (group === 'core' ? '' : group)),
  resources: resources.split(','),
  ...(names && { resourceNames: names.split(',') }),
})

test.each([
  [rule('get', 'core', 'pods'), 'get core pods x', true],
  [rule('get', 'core', 'pods'), 'list core pods', false],
  [rule('get', 'core', 'pods'), 'get core pods/log x', false],
  [rule('get', 'core', 'pods/log'), 'get core pods/log x', true],
  [rule('get', 'core', '*/log'), 'get core pods/log x', true],
  [rule('get', 'core', '*'), 'get core pods/log x', true],
  [rule('*', '*', '*'), 'delete apps deployments x', true],
  [rule('get', 'apps', '*'), 'get core pods x', false],
  [rule('get', 'core', 'pods', 'a,b'), 'get core pods b', true],
  [rule('get', 'core', 'pods', 'a,b'), 'get core pods c', false],
  [rule('list', 'core', 'pods', 'a'), 'list core pods', false],
  [{ verbs: ['get'], nonResourceURLs: ['/healthz/*'] }, 'get /healthz/ping', true],
  [{ verbs: ['get'], nonResourceURLs: ['/healthz'] }, 'get /healthz/ping', false],
  [{ verbs: ['get'], nonResourceURLs: ['*'] }, 'get core pods x', false],
  [{ verbs: ['get'], nonResourceURLs: ['/livez', '/healthz'] }, 'get /healthz', true],
  [{ verbs: ['get'], nonResourceURLs: ['/healthz/*'] }, 'get /metrics', false],
  [rule('*', '*', '*'), 'get /metrics', false],
  [rule('get', 'core', 'nodes,pods'), 'get core pods x', true],
  [rule('get', 'core', '*/,*s'), 'get core pods x', false],
])('%j allows "%s": %p', (given, asked, expected) => {
  expect(ruleAllows(given, ask(asked))).toBe(expected)
  // A user may hand out exactly what the user is allowed.
  const [verb = '', group = '', resource, name] = asked.split(' ')
  const wanted = resource ? rule(verb, group, resource, name) : { verbs: [verb], nonResourceURLs: [group] }
  expect(uncovered([given], [wanted])).toEqual(expected ? [] : [wanted])
})

test('what is not held is found, grant by grant', () => {
  const owned = [
    rule('get,list', 'core', 'pods,*/status'),
    rule('*', 'apps', '*'),
    rule('get', 'core', 'secrets', 'mine'),
  ]
  expect(uncovered(owned, [rule('get', 'core', 'pods')])).toEqual([])
  expect(uncovered(owned, [rule('get', 'core', 'nodes/status')])).toEqual([])
  expect(uncovered(owned, [rule('delete', 'apps', 'deployments')])).toEqual([])
  expect(uncovered(owned, [rule('get', 'core', 'secrets', 'mine')])).toEqual([])
  expect(uncovered(owned, [rule('get', 'core', 'secrets')])).toHaveLength(1)
  expect(uncovered(owned, [rule('get,create', 'core', 'pods')])).toEqual([rule('create', 'core', 'pods')])
  expect(uncovered([rule('*', '*', '*')], [{ verbs: ['get'], nonResourceURLs: ['/x'] }])).toHaveLength(1)
})

test('a few long lists are not looked through to the end', () => {
  const words = Array.from({ length: 100 }, (_, index) => `w${index}`)
  const long = { verbs: words, apiGroups: words, resources: words }
  expect(uncovered([rule('get', 'core', 'pods')], [long])).toHaveLength(10_001)
  const names = Array.from({ length: 5000 }, (_, index) => `n${index}`)
  const named = { ...rule('get,create', 'core', 'pods,secrets'), resourceNames: names }
  expect(uncovered([rule('get', 'core', '*'), rule('create', 'core', '*')], [named])).toEqual([])
})

test('a rule that needs over a million comparisons counts as not held, and names cost none if all are held', () => {
  const owned = Array(999).fill(rule('*', '*', '*'))
  const wanted = (count: number) => ({ ...rule('get', 'core', ''), resources: Array(count).fill('pods') })
  const named = { ...wanted(1), resourceNames: Array(2000).fill('a') }
  expect([wanted(1001), wanted(1002), named].map((one) => uncovered(owned, [one]).length)).toEqual([0, 1, 0])
})
