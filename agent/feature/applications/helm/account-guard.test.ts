import { expect, test } from 'bun:test'
import type { UserInfo } from '../../../../api/object/user.ts'
import { accountGuard } from './account-guard.ts'

type Stored = { metadata: { name: string; namespace?: string; [field: string]: unknown }; spec?: object }

const [before, created, after] = ['09', '10', '11'].map((hour) => `2030-01-01T${hour}:00:00Z`)
const ownedBy = (kind: string, name: string, uid: string) => [{ kind, name, uid, controller: true }]
const helmSpec = { serviceAccountName: 'helm-app' }
const pod = (name: string, creationTimestamp?: string, ownerReferences?: object[], spec = helmSpec): Stored => ({
  metadata: { name, namespace: 'shop', uid: name, creationTimestamp, ownerReferences },
  spec,
})
const ofJob = (uid: string) => ownedBy('Job', 'helm-install-app', uid)
const stored: Record<string, Stored[]> = {
  helmcharts: [
    { metadata: { name: 'app', namespace: 'shop', uid: 'chart', creationTimestamp: created } },
    { metadata: { name: 'central', namespace: 'kube-system' }, spec: { targetNamespace: 'shop' } },
    { metadata: { name: 'squatter', namespace: 'bank' }, spec: { targetNamespace: 'shop' } },
  ],
  jobs: [
    {
      metadata: {
        name: 'helm-install-app',
        namespace: 'shop',
        uid: 'job',
        ownerReferences: ownedBy('HelmChart', 'app', 'chart'),
      },
    },
  ],
  pods: [
    pod('real', created, ofJob('job')),
    pod('ending', after, ofJob('deleted')),
    pod('planted', before, ofJob('imitation')),
    pod('deployed', after, ownedBy('ReplicaSet', 'web', 'set')),
    pod('web', after, [], { serviceAccountName: 'default' }),
  ],
}
const view = {
  get({ resource }: { resource: string }, namespace: string, name: string) {
    const object = stored[resource]?.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace)
    return object && { object }
  },
}
const guard = accountGuard({
  authorize: ({ user, resource, namespace }) => ({
    allowed: user.name === 'owner' && resource === 'rolebindings' && namespace === 'shop',
    reason: '',
  }),
  rulesFor: () => [],
})

function admits(user: UserInfo | 'controller', target: string, object?: Stored, more: object = {}): boolean {
  const [group, resource, subresource = ''] = target.split('/')
  const context = user === 'controller' ? { isTrusted: true } : { user }
  const request = { operation: 'CREATE', definition: { group, resource }, subresource, namespace: 'shop' }
  try {
    guard.validate!({ ...request, name: object?.metadata.name, object, context, view, ...more } as never)
    return true
  } catch (error) {
    expect(error).toMatchObject({ code: 403 })
    return false
  }
}

const named = (name: string, labels?: object): Stored => ({ metadata: { name, labels } })
const editor: UserInfo = { name: 'editor', groups: [] }
const owner: UserInfo = { name: 'owner', groups: [] }
const account = { name: 'system:serviceaccount:shop:helm-app', groups: [] }
const tokenOf = (name: string, uid = name): UserInfo => ({
  ...account,
  extra: { 'authentication.kubernetes.io/pod-name': [name], 'authentication.kubernetes.io/pod-uid': [uid] },
})

test.each<[string, UserInfo, boolean]>([
  ["the Job's pod", tokenOf('real'), true],
  ['the pod of a Job that was just replaced', tokenOf('ending'), true],
  ['a token without a pod', account, false],
  ['an earlier pod of the same name', tokenOf('real', 'earlier'), false],
  ['a pod from before the HelmChart', tokenOf('planted'), false],
  ["a Deployment's pod", tokenOf('deployed'), false],
  ['an impersonation', { ...tokenOf('real'), credential: { name: 'editor' } }, false],
  ['an account without a HelmChart', { name: 'system:serviceaccount:shop:helm-other', groups: [] }, true],
])('the account writes with %s: %#', (_, user, expected) => {
  expect(admits(user, 'rbac.authorization.k8s.io/rolebindings', named('more'))).toBe(expected)
})

test.each<[string, Stored]>([
  ['/serviceaccounts/token', named('helm-app')],
  ['/pods/exec', named('real')],
  ['/pods/attach', named('real')],
  ['/pods', pod('mine')],
  ['/pods/ephemeralcontainers', pod('real')],
  ['batch/jobs', { ...named('mine'), spec: { template: { spec: helmSpec } } }],
  ['batch/jobs', { ...named('mine'), spec: { template: { spec: { serviceAccount: 'helm-app' } } } }],
  ['/secrets', named('helm-inputs-app')],
  ['/secrets', named('sh.helm.release.v1.app.v2')],
  ['/configmaps', named('any', { owner: 'helm', name: 'app' })],
])('%s %j needs more than the role edit', (target, object) => {
  expect([editor, owner, tokenOf('real')].map((user) => admits(user, target, object))).toEqual([false, true, true])
})

test('editors keep everything else, and nodes still get tokens', () => {
  expect(admits(editor, '/pods/exec', named('web'))).toBe(true)
  expect(admits(editor, '/serviceaccounts/token', named('default'))).toBe(true)
  expect(admits(editor, '/pods', undefined, { operation: 'DELETE', current: pod('real') })).toBe(true)
  expect(admits(editor, '/secrets', named('sh.helm.release.v1.squatter.v1'))).toBe(true)
  expect(
    admits({ name: 'system:node:till', groups: ['system:nodes'] }, '/serviceaccounts/token', named('helm-app')),
  ).toBe(true)
})

test("a namespace's admin cannot forge a release that is installed as cluster-admin", () => {
  const record = named('sh.helm.release.v1.central.v1')
  const job = { name: 'system:serviceaccount:kube-system:helm-central', groups: [] }
  expect([owner, job].map((user) => admits(user, '/secrets', record))).toEqual([false, true])
})

test("controllers neither create nor adopt a pod that would pass for the Job's", () => {
  expect(admits('controller', '/pods', pod('new', after, ofJob('job')))).toBe(true)
  expect(admits('controller', '/pods', pod('new', after, ofJob('imitation')))).toBe(false)
  expect(admits('controller', '/pods', pod('orphan', after, ofJob('job')), { current: pod('orphan') })).toBe(false)
  const ending = pod('ending', after, ofJob('deleted'))
  expect(admits('controller', '/pods', ending, { current: ending })).toBe(true)
})
