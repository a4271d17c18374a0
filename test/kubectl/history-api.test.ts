import { afterAll, expect, test } from 'bun:test'
import { historyApiVersion, historyPath, type Operation } from '../../agent/feature/history/model/kinds.ts'
import { linesOf } from '../../agent/framework/admin-socket/client.ts'
import { until } from '../lab/until.ts'
import { startHistoryCluster } from './history-cluster.ts'

// The history by the API: who sees what, and that an undo is held to all that other writes are.

const t = await startHistoryCluster()
afterAll(() => t.stop())

/** A request of a user; `admin` may do everything. */
async function ask(user: string, method: string, path: string, body?: object, headers: Record<string, string> = {}) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const request = new Request(`https://api${path}`, {
    method,
    body: body && JSON.stringify(body),
    headers: { 'content-type': type, ...headers },
  })
  const groups = ['system:authenticated', ...(user === 'admin' ? ['system:masters'] : [])]
  // biome-ignore lint/suspicious/noExplicitAny: answers of many kinds, which the tests look at
  return (await (await t.server.handle(request, { name: user, groups })).json()) as any
}

/** As the admin. Says the revision. */
async function write(method: string, path: string, body?: object, headers?: Record<string, string>): Promise<number> {
  const answer = await ask('admin', method, path, body, headers)
  if (answer.status === 'Failure') throw new Error(answer.message)
  return (await t.history.log({ author: 'admin', isAll: true, limit: 1 })).operations[0]!.revision
}

const at = (namespace: string, rest: string, api = '/api/v1') => `${api}/namespaces/${namespace}/${rest}`
const rbac = '/apis/rbac.authorization.k8s.io/v1'
const named = (name: string, rest = {}) => ({ metadata: { name }, ...rest })
const addNamespace = (name: string) => write('POST', '/api/v1/namespaces', named(name))
const gone = (path: string) => until(`${path} is gone`, async () => (await t.fetch(path)).status === 404)
const post = (user: string, kind: string, spec: object, query = '') =>
  ask(user, 'POST', `${historyPath}/${kind.toLowerCase()}s${query}`, { apiVersion: historyApiVersion, kind, spec })
const reverse = async (spec: object, user = 'admin') => {
  const answer = await post(user, 'Reversal', spec)
  if (answer.kind === 'Status') throw new Error(answer.message)
  return answer.status
}
const obstacles = async (spec: object, user?: string) => JSON.stringify((await reverse(spec, user)).obstacles)
const listed = async (user: string, query = ''): Promise<Operation['spec'][]> =>
  (await ask(user, 'GET', `${historyPath}/operations?${query}`)).items.map(({ spec }: Operation) => spec)

async function grant(user: string, namespace: string, verbs: string[], resources: string[]): Promise<void> {
  await write('POST', at(namespace, 'roles', rbac), named(user, { rules: [{ apiGroups: ['*'], verbs, resources }] }))
  const binding = { roleRef: { kind: 'Role', name: user }, subjects: [{ kind: 'User', name: user }] }
  await write('POST', at(namespace, 'rolebindings', rbac), named(user, binding))
}

async function define(group: string, kind: string): Promise<string> {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const spec = {
    group,
    scope: 'Namespaced',
    names: { kind, plural },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  }
  await write('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', named(`${plural}.${group}`, { spec }))
  await until('it is served', () => t.api.registry.find(group, 'v1', plural) !== undefined)
  return at('default', plural, `/apis/${group}/v1`)
}

test('operations are read where their objects are, and not of an earlier namespace of the same name', async () => {
  const secret = (word: string) => named('login', { data: { password: btoa(word) } })
  await addNamespace('flat')
  const former = await write('POST', at('flat', 'secrets'), secret('former'))
  await write('DELETE', '/api/v1/namespaces/flat')
  await gone('/api/v1/namespaces/flat')
  await addNamespace('flat')
  await grant('tenant', 'flat', ['*'], ['*'])
  await grant('viewer', 'flat', ['get', 'list'], ['configmaps'])
  await grant('getter', 'flat', ['get'], ['secrets'])
  const own = await write('POST', at('flat', 'secrets'), secret('present'))
  const map = await write('POST', at('flat', 'configmaps'), named('a'))

  expect(await listed('stranger')).toEqual([])
  expect(await listed('getter')).toEqual([])
  expect(await listed('getter', 'fieldSelector=spec.namespace=flat,spec.object=secret/login')).toMatchObject([
    { revision: own },
  ])
  expect(new Set((await listed('viewer')).map(({ object }) => `${object?.resource} ${object?.namespace}`))).toEqual(
    new Set(['configmaps flat']),
  )
  const shown = async (user: string, revision: number, query = '?secrets=true') =>
    JSON.stringify(await ask(user, 'GET', `${historyPath}/operations/${revision}${query}`))
  expect(await shown('tenant', own)).toContain(btoa('present'))
  expect(await shown('tenant', own, '')).not.toContain(btoa('present'))
  expect(await shown('viewer', own)).toContain('NotFound')
  expect(await shown('tenant', former)).toContain('NotFound')
  expect(await shown('admin', former)).toContain(btoa('former'))
  const compared = JSON.stringify(await post('tenant', 'Comparison', { from: { revision: former }, secrets: true }))
  expect([compared.includes(btoa('present')), compared.includes(btoa('former'))]).toEqual([true, false])
  const back = { to: { revision: former }, namespace: 'flat' }
  expect((await post('tenant', 'Reversal', back)).code).toBe(403)
  expect((await reverse({ ...back, objects: ['secret/login'] }, 'tenant')).changes).toEqual([])
  expect((await post('viewer', 'Explanation', { object: 'secret/login', namespace: 'flat' })).code).toBe(403)
  expect(await obstacles({ revision: map }, 'viewer')).toContain('cannot delete resource')
  expect((await reverse({ revision: map }, 'tenant')).revision).toBeNumber()

  // A binding comes back with its role, for who holds its rights and may not `bind`.
  await grant('keeper', 'flat', ['get', 'list', 'create'], ['*'])
  const to = { revision: t.store.revision }
  for (const kind of ['roles', 'rolebindings']) await write('DELETE', at('flat', `${kind}/viewer`, rbac))
  expect(await obstacles({ to, namespace: 'flat' }, 'keeper')).toBe('[]')
  await write('DELETE', at('flat', 'roles/tenant', rbac))
  expect(await obstacles({ to, namespace: 'flat' }, 'keeper')).toContain('not currently held')
})

test('who is let in later learns nothing of a Secret that was replaced, unless a role says `history`', async () => {
  await addNamespace('safe')
  const to = { revision: await write('POST', at('safe', 'secrets'), named('key', { data: { a: btoa('replaced') } })) }
  const revision = await write('PATCH', at('safe', 'secrets/key'), { data: { a: btoa('present') } })
  const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete']
  await grant('editor', 'safe', verbs, ['secrets', 'namespaces'])
  await grant('trusted', 'safe', [...verbs, 'history'], ['secrets'])
  await write(
    'POST',
    `${rbac}/clusterroles`,
    named('all', { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list'] }] }),
  )
  await write(
    'POST',
    `${rbac}/clusterrolebindings`,
    named('all', { roleRef: { kind: 'ClusterRole', name: 'all' }, subjects: [{ kind: 'User', name: 'reader' }] }),
  )
  const shown = (user: string) => ask(user, 'GET', `${historyPath}/operations/${revision}?secrets=true`)
  const value = async () => atob((await ask('admin', 'GET', at('safe', 'secrets/key'))).data.a)
  for (const user of ['editor', 'reader']) {
    const answers = [
      await shown(user),
      await post(user, 'Comparison', { from: to, namespace: 'safe', secrets: true }),
      await post(user, 'Reversal', { revision }),
      await post(user, 'Reversal', { to, namespace: 'safe' }),
      await post(user, 'Reversal', { to, namespace: 'safe', objects: ['secret/key'] }),
    ].map((answer) => JSON.stringify(answer))
    for (const answer of answers) expect(answer).toContain('you need a role with the verb')
    expect(answers.join()).not.toContain(btoa('replaced'))
    expect(await value()).toBe('present')
  }
  expect(JSON.stringify(await shown('trusted'))).toContain(btoa('replaced'))
  await reverse({ revision }, 'trusted')
  expect(await value()).toBe('replaced')
})

test('kubectl gets and explains them; they are paged, watched, and say why', async () => {
  const from = t.store.revision
  await write('POST', at('default', 'configmaps'), named('said'), { 'skein-message': 'f%C3%BCr%0Atool: x' })
  const annotated = { metadata: { annotations: { 'skein.local/message': 'ticket 7' } } }
  await write('PATCH', at('default', 'configmaps/said'), annotated)
  const select = 'fieldSelector=spec.object=cm/said'
  const ending = new AbortController()
  const events = linesOf(
    (await t.fetch(`${historyPath}/operations?${select}&watch=1&resourceVersion=${from}`, { signal: ending.signal }))
      .body!,
  )
  const next = async () => JSON.parse((await events.next()).value).object.spec.reason
  expect([await next(), await next()]).toEqual(['für tool: x', 'ticket 7'])
  await write('PATCH', at('default', 'configmaps/said'), { data: { a: 'b' } })
  expect(await next()).toBeUndefined()
  await events.return(undefined)
  ending.abort()
  const table = await t.must('get', 'operations', '--field-selector=spec.object=cm/said', '--chunk-size=2')
  expect(table).toMatch(
    /^NAME +AGE +USER +CHANGE +LOOPS +REASON\n.*\n\d+ +\w+ +admin +patch configmaps default\/said +0 +ticket 7\n.*create .*\n$/,
  )
  expect(await t.must('explain', 'reversal.spec.last')).toContain('Undo the last command')
  expect((await t.fetch('/openapi/v2')).status).toBe(200)
})

test('tools that list every kind get one page, none by their labels, and a kind that was installed keeps its name', async () => {
  const { items, metadata } = await ask('admin', 'GET', `${historyPath}/operations?limit=3`)
  expect([items.length, metadata.continue]).toEqual([3, undefined])
  expect(await listed('admin', 'labelSelector=app=web')).toEqual([])
  const streamed = 'watch=1&sendInitialEvents=true&allowWatchBookmarks=true&labelSelector=a=b&timeoutSeconds=1'
  expect(await ask('admin', 'GET', `${historyPath}/operations?${streamed}`)).toMatchObject({ type: 'BOOKMARK' })
  expect((await ask('admin', 'DELETE', `${historyPath}/operations/5`)).code).toBe(405)
  await define('ops.example.com', 'Operation')
  expect((await ask('admin', 'GET', '/apis')).groups.at(-1).name).toBe('history.skein.local')
})

test('what is sent is checked', async () => {
  const codes = async (...specs: object[]) =>
    await Promise.all(specs.map(async (spec) => (await post('admin', 'Reversal', spec)).code))
  const to = { revision: 5 }
  expect(
    await codes({}, { to, namespace: 'default', object: 'cm/a' }, { to, namespace: '' }, { revision: 5, last: true }),
  ).toEqual([400, 400, 400, 400])
  expect(await codes({ revision: '5' }, { to: {} }, { to: { timeMs: 9e15 } }, { to, objects: [1] })).toEqual([
    422, 422, 422, 422,
  ])
  for (const query of ['fieldSelector=spec.colour=red', 'continue=x', 'fieldSelector=spec.since=soon']) {
    expect((await ask('admin', 'GET', `${historyPath}/operations?${query}`)).code).toBe(400)
  }
})

test('the commit that Flux or Argo CD was at shows', async () => {
  const flux = 'kustomize.toolkit.fluxcd.io'
  const sources = [
    [
      flux,
      'Kustomization',
      'kustomize-controller',
      { lastAttemptedRevision: 'abc' },
      { labels: { [`${flux}/name`]: 'app', [`${flux}/namespace`]: 'default' } },
    ],
    [
      'argoproj.io',
      'Application',
      'argocd-controller',
      { operationState: { operation: { sync: { revision: 'abc' } } } },
      { annotations: { 'argocd.argoproj.io/tracking-id': 'default_app:/ConfigMap:default/x' } },
    ],
  ] as const
  for (const [group, kind, name, status, marks] of sources) {
    const path = await define(group, kind)
    await write('POST', path, named('app', { apiVersion: `${group}/v1`, kind, status }))
    await write('POST', at('default', `configmaps?fieldManager=${name}`), { metadata: { name, ...marks } })
    await write('PATCH', `${path}/app`, { status: null })
    expect(await t.told('log', `cm/${name}`)).toContain('from commit abc')
  }
})

test('a quota holds for all of a restore together, and so do immutable fields: then nothing is written', async () => {
  await addNamespace('tight')
  const secrets = at('tight', 'secrets')
  for (const name of ['a', 'b']) await write('POST', secrets, named(name))
  const back = { to: { revision: t.store.revision }, namespace: 'tight' }
  await write('DELETE', secrets)
  await write('POST', at('tight', 'resourcequotas'), named('few', { spec: { hard: { secrets: '1' } } }))
  const used = async () => (await ask('admin', 'GET', at('tight', 'resourcequotas/few'))).status.used?.secrets
  await until('it is counted', async () => (await used()) === '0')
  expect(await obstacles({ ...back, objects: ['secret/a', 'secret/b'] })).toContain('exceeded quota')
  expect((await ask('admin', 'GET', secrets)).items).toEqual([])
  await reverse({ ...back, objects: ['secret/a'] })
  await until('it is charged', async () => (await used()) === '1')
  expect(await obstacles({ revision: await write('PATCH', `${secrets}/a`, { immutable: true }) })).toContain(
    'immutable',
  )
})

test('a policy that selects a namespace judges what comes back with it', async () => {
  await write('POST', '/api/v1/namespaces', { metadata: { name: 'ruled', labels: { ruled: 'yes' } } })
  await write('POST', at('ruled', 'secrets'), named('a'))
  const revision = await write('DELETE', '/api/v1/namespaces/ruled')
  await gone('/api/v1/namespaces/ruled')
  const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic'
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }]
  const matchConstraints = { resourceRules, namespaceSelector: { matchLabels: { ruled: 'yes' } } }
  await write(
    'POST',
    `${policies}ies`,
    named('none', { spec: { matchConstraints, validations: [{ expression: 'false', message: 'no secrets here' }] } }),
  )
  await write(
    'POST',
    `${policies}ybindings`,
    named('none', { spec: { policyName: 'none', validationActions: ['Deny'] } }),
  )
  expect(await obstacles({ revision })).toContain('no secrets here')
  expect((await t.fetch('/api/v1/namespaces/ruled')).status).toBe(404)
})

test('nothing that came later is taken along, and no data unless that is said', async () => {
  const made = await addNamespace('kept')
  const map = await write('POST', at('kept', 'configmaps'), named('a'))
  const { digest } = (await post('admin', 'Reversal', { to: { revision: made }, namespace: 'kept' }, '?dryRun=All'))
    .status
  await write('PATCH', at('kept', 'configmaps/a'), { data: { later: 'work' } })
  expect((await post('admin', 'Reversal', { to: { revision: made }, namespace: 'kept', digest })).code).toBe(409)
  expect(await obstacles({ revision: made })).toContain('would take along what was made since (1)')
  expect(await obstacles({ revision: map })).toContain('it was changed since, last by admin')
  const [accessModes, size] = [['ReadWriteOnce'], { storage: '1Gi' }]
  const volume = { accessModes, capacity: size, hostPath: { path: '/tmp/x' }, persistentVolumeReclaimPolicy: 'Delete' }
  await write('POST', '/api/v1/persistentvolumes', named('disk', { spec: volume }))
  const claims = at('kept', 'persistentvolumeclaims')
  const revision = await write(
    'POST',
    claims,
    named('data', { spec: { accessModes, storageClassName: '', resources: { requests: size } } }),
  )
  await until('it is bound', async () => (await ask('admin', 'GET', `${claims}/data`)).status.phase === 'Bound')
  expect(await obstacles({ revision })).toContain('--discard-data')
  expect(await reverse({ to: { revision: made }, namespace: 'kept' })).toMatchObject({
    changes: [{ name: 'a', change: 'deleted' }],
    notes: [expect.stringContaining('kept/data came later, and stays')],
  })
  await reverse({ revision, discardData: true })
  const disk = '/api/v1/persistentvolumes/disk'
  await until('it is released', async () => (await ask('admin', 'GET', disk)).status.phase === 'Released')
  const saved = await write('PATCH', disk, { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
  expect(await obstacles({ revision: saved })).toContain('--discard-data')
})

test('the command fails after it has only retained the volume of a Terminating PVC', async () => {
  const [accessModes, size] = [['ReadWriteOnce'], { storage: '1Gi' }]
  const volume = { accessModes, capacity: size, hostPath: { path: '/tmp/y' }, persistentVolumeReclaimPolicy: 'Delete' }
  await write('POST', '/api/v1/persistentvolumes', named('held', { spec: volume }))
  const claims = at('default', 'persistentvolumeclaims')
  const spec = { accessModes, volumeName: 'held', storageClassName: '', resources: { requests: size } }
  await write('POST', claims, { metadata: { name: 'held', finalizers: ['example.com/hold'] }, spec })
  await until('it is bound', async () => (await ask('admin', 'GET', `${claims}/held`)).status.phase === 'Bound')
  const revision = await write('DELETE', `${claims}/held`)
  const first = await t.skein('undo', '--last', '--yes')
  expect(first.status).toBe(1)
  expect(first.out).toContain('+   persistentVolumeReclaimPolicy: Retain')
  expect(first.out).toContain(`run skein undo ${revision} again when the PVC is gone`)
  await write('PATCH', `${claims}/held`, { metadata: { finalizers: null } })
  await gone(`${claims}/held`)
  await t.told('undo', String(revision), '--yes')
  await until('it is bound', async () => (await ask('admin', 'GET', `${claims}/held`)).status.phase === 'Bound')

  const metadata = { name: 'database', finalizers: ['example.com/drop'] }
  const created = await write('POST', at('default', 'configmaps'), { metadata })
  expect(await obstacles({ revision: created })).toContain('would run the finalizer example.com/drop')
})

test('a definition comes back with its objects, and those with what they owned', async () => {
  const path = await define('example.com', 'Database')
  const type = { apiVersion: 'example.com/v1', kind: 'Database' }
  const { uid } = (await ask('admin', 'POST', path, named('main', type))).metadata
  const password = at('default', 'secrets/password')
  await write('POST', at('default', 'secrets'), {
    metadata: { name: 'password', ownerReferences: [{ ...type, name: 'main', uid, controller: true }] },
  })
  const isOwned = async () =>
    expect((await ask('admin', 'GET', password)).metadata.ownerReferences[0].uid).toBe(
      (await ask('admin', 'GET', `${path}/main`)).metadata.uid,
    )
  const deleted = await write('DELETE', `${path}/main`)
  await gone(password)
  expect(await t.told('why', 'secret/password')).toMatch(
    /garbage-collector.*\n {2}because Database default\/main was deleted .* by admin/,
  )
  await reverse({ revision: deleted })
  await isOwned()
  const definition = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/databases.example.com'
  const revision = await write('DELETE', definition)
  await gone(definition)
  // Whether the collector saw the owner go before its kind did is not known.
  await ask('admin', 'DELETE', password)
  expect(await obstacles({ revision })).toBe('[]')
  await isOwned()
})

test('more than a transaction holds is one command, and is undone as one', async () => {
  const secrets = at('large', 'secrets')
  await addNamespace('large')
  for (const name of 'abcde') await write('POST', secrets, named(name, { data: { a: 'A'.repeat(1_000_000) } }))
  const to = { revision: t.store.revision }
  await write('DELETE', secrets)
  const { revision } = await reverse({ to, namespace: 'large' })
  expect((await ask('admin', 'GET', secrets)).items.length).toBe(5)
  expect((await reverse({ revision })).message).toBe(`undo ${revision} and 1 more of its command`)
  expect((await ask('admin', 'GET', secrets)).items).toEqual([])
})

test('a job that has ended is not run again, one that has not selects its new pods, and who applied can again', async () => {
  const jobs = at('default', 'jobs', '/apis/batch/v1')
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a' }] } }
  await write('POST', jobs, named('done', { spec: { completions: 0, template } }))
  await write('POST', jobs, named('waits', { spec: { suspend: true, template } }))
  await until('it has ended', async () => (await ask('admin', 'GET', `${jobs}/done`)).status.completionTime)
  const to = { revision: t.store.revision }
  await write('DELETE', `${jobs}?propagationPolicy=Background`)
  expect(await reverse({ to, objects: ['job/done', 'job/waits'] })).toMatchObject({
    obstacles: [],
    changes: [{ name: 'waits' }],
    notes: [expect.stringContaining('would run once more')],
  })

  const apply = (a: string, b: string) =>
    write(
      'PATCH',
      at('default', 'configmaps/chart?fieldManager=helm'),
      named('chart', { apiVersion: 'v1', kind: 'ConfigMap', data: { a, b } }),
      { 'content-type': 'application/apply-patch+yaml' },
    )
  await apply('1', '1')
  await reverse({ revision: await apply('2', '1') })
  await apply('3', '1')
})
