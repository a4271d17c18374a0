import { expect, test } from 'bun:test'
import type { PolicyRulesWithSubjects, Subject } from '../../schema/generated/types/flowcontrol-v1.ts'
import { parseRequest } from '../request/request-info.ts'
import { matchesFlowSchema } from './match.ts'

// Source: k8s.io/apiserver/pkg/util/flowcontrol/match_test.go, TestLiterals.

const user = { name: 'goodu', groups: ['goodg1', 'goodg2'] }
const byUser = (name: string): Subject => ({ kind: 'User', user: { name } })
const rule = { verbs: ['get'], apiGroups: ['goodapig'], resources: ['goodrscs'], namespaces: ['goodns'] }
const ofUser = (more: object) => ({ subjects: [byUser('goodu')], resourceRules: [{ ...rule, ...more }] })
const path = (more: object) => ({
  subjects: [byUser('goodu')],
  nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/openapi/v2'], ...more }],
})

const inNamespace = '/apis/goodapig/v1/namespaces/goodns/goodrscs/eman'
const ofCluster = '/apis/goodapig/v1/goodrscs/eman'

test.each<[string, string, PolicyRulesWithSubjects, boolean]>([
  ['a user', inNamespace, ofUser({}), true],
  ['a group', inNamespace, { ...ofUser({}), subjects: [{ kind: 'Group', group: { name: 'goodg2' } }] }, true],
  ['any user', inNamespace, { ...ofUser({}), subjects: [byUser('*')] }, true],
  ['any group', inNamespace, { ...ofUser({}), subjects: [{ kind: 'Group', group: { name: '*' } }] }, true],
  ['another user', inNamespace, { ...ofUser({}), subjects: [byUser('badu')] }, false],
  ['another group', inNamespace, { ...ofUser({}), subjects: [{ kind: 'Group', group: { name: 'badg' } }] }, false],
  ['any verb', inNamespace, ofUser({ verbs: ['*'] }), true],
  ['another verb', inNamespace, ofUser({ verbs: ['list'] }), false],
  ['any API group', inNamespace, ofUser({ apiGroups: ['*'] }), true],
  ['another API group', inNamespace, ofUser({ apiGroups: ['badapig'] }), false],
  ['any resource', inNamespace, ofUser({ resources: ['*'] }), true],
  ['another resource', inNamespace, ofUser({ resources: ['badrscs'] }), false],
  ['a subresource is named with its resource', `${inNamespace}/status`, ofUser({}), false],
  ['a subresource', `${inNamespace}/status`, ofUser({ resources: ['goodrscs/status'] }), true],
  ['any namespace', inNamespace, ofUser({ namespaces: ['*'] }), true],
  ['another namespace', inNamespace, ofUser({ namespaces: ['badns'] }), false],
  ['of the cluster', ofCluster, ofUser({ namespaces: undefined, clusterScope: true }), true],
  ['of the cluster, without a word of it', ofCluster, ofUser({ namespaces: ['*'] }), false],
  ['a path', '/openapi/v2', path({}), true],
  ['any path', '/openapi/v2', path({ nonResourceURLs: ['*'] }), true],
  ['another path', '/openapi/v2', path({ nonResourceURLs: ['/closedapi/v2'] }), false],
  ['a path below it', '/openapi/v2', path({ nonResourceURLs: ['/openapi/*'] }), true],
  ['a path below it, unsaid', '/openapi/v2', path({ nonResourceURLs: ['/openapi'] }), true],
  ['a path that only begins so', '/openapi/v2', path({ nonResourceURLs: ['/open'] }), false],
  ['a path with another verb', '/openapi/v2', path({ verbs: ['post'] }), false],
])('%s', (_, target, rules, isMeant) => {
  const schema = { spec: { priorityLevelConfiguration: { name: 'any' }, rules: [rules] } }
  expect(matchesFlowSchema(schema, user, parseRequest('GET', target))).toBe(isMeant)
})

test('service accounts, one or all of a namespace', () => {
  const account = { name: 'system:serviceaccount:kube-system:job', groups: [] }
  const isMeant = (namespace: string, name: string) => {
    const subjects = [{ kind: 'ServiceAccount', serviceAccount: { namespace, name } }]
    const rules = [{ subjects, nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }] }]
    return matchesFlowSchema(
      { spec: { priorityLevelConfiguration: { name: 'any' }, rules } },
      account,
      parseRequest('GET', '/'),
    )
  }
  expect([isMeant('kube-system', 'job'), isMeant('kube-system', '*')]).toEqual([true, true])
  expect([isMeant('kube-system', 'jo'), isMeant('kube', '*'), isMeant('default', '*')]).toEqual([false, false, false])
})
