import { afterAll, afterEach, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

const registration = '/apis/admissionregistration.k8s.io/v1'
const maps = '/api/v1/namespaces/default/configmaps'
const made: string[] = []

afterEach(async () => {
  for (const path of made.splice(0)) await t.fetch(path, { method: 'DELETE' })
})

interface Answer {
  status: number
  warning: string | null
  body: { message?: string; reason?: string; details?: object }
}

async function post(path: string, object: { metadata: { name: string } }, as: object = {}): Promise<Answer> {
  const headers = { 'content-type': 'application/json', ...as }
  const init = { method: 'POST', headers, body: JSON.stringify(object) }
  const response = await t.fetch(path, init)
  if (response.ok) made.push(`${path}/${object.metadata.name}`)
  return { status: response.status, warning: response.headers.get('warning'), body: (await response.json()) as object }
}

const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: ['configmaps'] }

async function bind(spec: object, binding: object = {}, name = 'p'): Promise<void> {
  const matchConstraints = { resourceRules: [rule] }
  const policy = { metadata: { name }, spec: { matchConstraints, ...spec } }
  expect(await post(`${registration}/validatingadmissionpolicies`, policy)).toMatchObject({
    status: 201,
    warning: null,
  })
  const bound = { metadata: { name: `${name}-b` }, spec: { policyName: name, validationActions: ['Deny'], ...binding } }
  expect(await post(`${registration}/validatingadmissionpolicybindings`, bound)).toMatchObject({ status: 201 })
}

const map = (name: string, data: object = {}) => ({ metadata: { name }, data })

test('a request that fails a policy is refused in upstream words, by its variables and message', async () => {
  const variables = [
    { name: 'n', expression: "int(object.data.?n.orValue('0'))" },
    { name: 'double', expression: 'variables.n * 2' },
  ]
  const messageExpression = "'too many: ' + string(variables.double) + ' in ' + namespaceObject.metadata.name"
  await bind({
    variables,
    validations: [{ expression: 'variables.double < 10', messageExpression, reason: 'Forbidden' }],
  })
  expect(await post(maps, map('few', { n: '4' }))).toMatchObject({ status: 201 })
  const message = "ValidatingAdmissionPolicy 'p' with binding 'p-b' denied request: too many: 12 in default"
  expect(await post(maps, map('many', { n: '6' }))).toMatchObject({
    status: 403,
    body: {
      reason: 'Forbidden',
      message: `configmaps "many" is forbidden: ${message}`,
      details: { name: 'many', kind: 'configmaps', causes: [{ message }] },
    },
  })
  const secret = await post('/api/v1/namespaces/default/secrets', map('many', { n: 'Ng==' }))
  expect(secret.status).toBe(201)
})

test('parameters come from where the binding says, and may have to be there', async () => {
  await post(maps, map('limits', { most: '2' }))
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' }
  const validations = [{ expression: 'size(object.data) <= int(params.data.most)' }]
  const paramRef = { name: 'limits', parameterNotFoundAction: 'Deny' }
  await bind({ paramKind, validations }, { paramRef })
  expect(await post(maps, map('two', { a: '', b: '' }))).toMatchObject({ status: 201 })
  const three = await post(maps, map('three', { a: '', b: '', c: '' }))
  expect(three).toMatchObject({ status: 422, body: { reason: 'Invalid' } })
  expect(three.body.message).toEndWith('failed expression: size(object.data) <= int(params.data.most)')
  await t.fetch(`${maps}/limits`, { method: 'DELETE' })
  expect((await post(maps, map('one'))).body.message).toContain('no params found for policy binding')
})

test('who only warns lets it pass, and what cannot be told is left to the failure policy', async () => {
  const fails = [{ expression: "object.data.missing == 'x'" }]
  await bind({ validations: [{ expression: 'false', message: 'never' }] }, { validationActions: ['Warn'] }, 'warns')
  await bind({ validations: fails, failurePolicy: 'Ignore' }, {}, 'ignores')
  const passed = await post(maps, map('a', { b: '' }))
  expect(passed.status).toBe(201)
  expect(passed.warning).toContain(
    "Validation failed for ValidatingAdmissionPolicy 'warns' with binding 'warns-b': never",
  )
  const isOther = [{ name: 'other', expression: "request.name != 'spared'" }]
  await bind({ validations: fails, matchConditions: isOther }, {}, 'fails')
  expect(await post(maps, map('spared', { b: '' }))).toMatchObject({ status: 201 })
  const refused = await post(maps, map('c', { b: '' }))
  expect(refused.body.message).toEndWith(
    "expression 'object.data.missing == 'x'' resulted in error: no such key: missing",
  )
})

test('how policies do is counted under upstream names', async () => {
  await bind({ validations: [{ expression: 'false' }] }, { validationActions: ['Warn', 'Audit'] }, 'counted')
  await post(maps, map('a'))
  const text = await (await t.fetch('/metrics')).text()
  const of = 'policy="counted",policy_binding="counted-b",error_type="invalid_error"'
  for (const action of ['warn', 'audit']) {
    const labels = `${of},enforcement_action="${action}"`
    expect(text).toContain(`apiserver_validating_admission_policy_check_total{${labels}} 1\n`)
  }
})

test('a policy that exceeds its cost budget is counted as out_of_budget', async () => {
  // Each costs several hundred thousand: below the limit of one expression, and together above the policy's budget.
  const validations = Array.from({ length: 40 }, () => ({
    expression: '!object.data.text.contains(object.data.other)',
  }))
  await bind({ validations }, {}, 'costly')
  const refused = await post(maps, map('a', { text: 'a'.repeat(7000), other: 'b'.repeat(7000) }))
  expect(refused.body.message).toContain('running out of cost budget')
  expect(await (await t.fetch('/metrics')).text()).toContain('policy_binding="costly-b",error_type="out_of_budget"')
})

test('rights may be asked for', async () => {
  const expression = "authorizer.group('').resource('nodes').check('delete').allowed()"
  await bind({ validations: [{ expression }, { expression: "authorizer.requestResource.check('get').allowed()" }] })
  expect(await post(maps, map('admin'))).toMatchObject({ status: 201 })
})

test('a mutating policy adds to objects, part by part or by a patch, and each sees what was made before', async () => {
  const mutation = (expression: string) => ({ patchType: 'ApplyConfiguration', applyConfiguration: { expression } })
  const patch = (expression: string) => ({ patchType: 'JSONPatch', jsonPatch: { expression } })
  const mutations = [
    mutation("Object{metadata: Object.metadata{labels: {'by': variables.who}}}"),
    patch("[JSONPatch{op: 'add', path: '/data/seen', value: string(size(object.metadata.labels))}]"),
  ]
  const variables = [{ name: 'who', expression: "object.data.?who.orValue('nobody')" }]
  const spec = { matchConstraints: { resourceRules: [rule] }, reinvocationPolicy: 'Never', variables, mutations }
  const policies = `${registration}/mutatingadmissionpolicies`
  expect(await post(policies, { metadata: { name: 'm' }, spec } as never)).toMatchObject({ status: 201, warning: null })
  const binding = { metadata: { name: 'm-b' }, spec: { policyName: 'm' } }
  expect(await post(`${registration}/mutatingadmissionpolicybindings`, binding)).toMatchObject({ status: 201 })
  const own = { metadata: { name: 'mine', labels: { a: 'b' } }, data: { who: 'me' } }
  expect((await post(maps, own)).body).toMatchObject({
    metadata: { labels: { a: 'b', by: 'me' } },
    data: { who: 'me', seen: '2' },
  })
  const bare = await post(maps, { metadata: { name: 'bare' } })
  expect(bare).toMatchObject({ status: 403, body: { reason: 'Invalid' } })
  expect(bare.body.message).toStartWith("policy 'm' with binding 'm-b' denied request: ")
})

test('who gives objects to a policy must be allowed to read them', async () => {
  const rbac = '/apis/rbac.authorization.k8s.io/v1'
  const rules = [{ apiGroups: ['admissionregistration.k8s.io'], resources: ['*'], verbs: ['*'] }]
  await post(`${rbac}/clusterroles`, { metadata: { name: 'binder' }, rules } as never)
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'binder' }
  const subjects = [{ apiGroup: roleRef.apiGroup, kind: 'User', name: 'bob' }]
  await post(`${rbac}/clusterrolebindings`, { metadata: { name: 'binder' }, roleRef, subjects } as never)
  const paramKind = { apiVersion: 'v1', kind: 'Secret' }
  const spec = { matchConstraints: { resourceRules: [rule] }, paramKind, validations: [{ expression: 'true' }] }
  const bob = { 'impersonate-user': 'bob' }
  const policies = `${registration}/validatingadmissionpolicies`
  const refused = await post(policies, { metadata: { name: 's' }, spec } as never, bob)
  expect(refused).toMatchObject({ status: 422, body: { details: { causes: [{ field: 'spec.paramKind' }] } } })
  expect(await post(policies, { metadata: { name: 's' }, spec } as never)).toMatchObject({ status: 201 })
  // Of a kind that is not there yet it is his group that counts.
  const later = { apiVersion: 'admissionregistration.k8s.io/v9', kind: 'Later' }
  const ofLater = { metadata: { name: 'later' }, spec: { ...spec, paramKind: later } }
  expect(await post(policies, ofLater as never, bob)).toMatchObject({ status: 201 })
  const paramRef = { name: 'a', namespace: 'default', parameterNotFoundAction: 'Allow' }
  const binding = { metadata: { name: 's' }, spec: { policyName: 's', paramRef, validationActions: ['Deny'] } }
  const bound = await post(`${registration}/validatingadmissionpolicybindings`, binding, bob)
  expect(bound).toMatchObject({ status: 422, body: { details: { causes: [{ field: 'spec.paramRef' }] } } })
})

test('policies of an older release, whose expressions are of no use, are left to their failurePolicy', async () => {
  const matchConstraints = { resourceRules: [rule] }
  const ignored = { matchConstraints, failurePolicy: 'Ignore' }
  const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression: '1' } }]
  const stored = {
    validatingadmissionpolicies: { ...ignored, validations: [{ expression: '1' }] },
    validatingadmissionpolicybindings: { policyName: 'old', validationActions: ['Deny'] },
    mutatingadmissionpolicies: { ...ignored, mutations },
    mutatingadmissionpolicybindings: { policyName: 'old' },
  }
  const { revision } = await t.store.commit({
    id: { origin: 'older', counter: 1 },
    class: 'durable',
    preconditions: [],
    author: { user: 'older', peer: 'older' },
    changes: Object.entries(stored).map(([resource, spec]) => ({
      key: `registry/admissionregistration.k8s.io/${resource}/old`,
      value: Buffer.from(
        JSON.stringify({ apiVersion: 'v1', kind: 'any', metadata: { name: 'old', uid: 'old' }, spec }),
      ),
    })),
  })
  await t.api.registry.cache.waitFor(revision)
  made.push(...Object.keys(stored).map((resource) => `${registration}/${resource}/old`))
  expect(await post(maps, map('a'))).toMatchObject({ status: 201 })
})
