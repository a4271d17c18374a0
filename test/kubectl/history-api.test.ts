import { afterAll, expect, test } from 'bun:test'
import { historyPath } from '../../agent/feature/data/history/shared/kinds.ts'
import { linesOf } from '../../agent/framework/admin-socket/client.ts'
import { startHistoryCluster } from './history-cluster.ts'
import { at, historyRequests, named, rbac } from './history-requests.ts'

// Reading the history through the API: who sees what.

const t = await startHistoryCluster()
afterAll(() => t.stop())
const { ask, write, addNamespace, gone, post, reverse, obstacles, listed, grant, define } = historyRequests(t)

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
