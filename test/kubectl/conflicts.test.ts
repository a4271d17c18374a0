import { afterAll, expect, test } from 'bun:test'
import { historyPath } from '../../agent/feature/data/history/shared/kinds.ts'
import { encodeConflict } from '../../agent/feature/sites/autonomy/merge/stored-conflict.ts'
import { sideBySide } from '../../agent/feature/sites/autonomy/shared/side-by-side.ts'
import { until } from '../lab/until.ts'
import { startHistoryCluster } from './history-cluster.ts'
import { at, historyRequests, named } from './history-requests.ts'

const t = await startHistoryCluster()
afterAll(() => t.stop())
const { ask, write, addNamespace, gone, post, grant } = historyRequests(t)
let counter = 0

/** In a new namespace, both sides have changed `price`, and each one other key. The conflict has the namespace's name. */
async function conflictIn(namespace: string, resource = 'configmaps', encode = (text: string) => text) {
  await addNamespace(namespace)
  const base = await ask('admin', 'POST', at(namespace, resource), named('menu', { data: { price: encode('old') } }))
  const data = (side: string) => ({ price: encode(`${side}-price`), [side]: encode('yes') })
  const main = await ask('admin', 'PATCH', at(namespace, `${resource}/menu`), { data: data('main') })
  const { head } = encodeConflict({
    name: namespace,
    createdAt: base.metadata.creationTimestamp,
    siteName: 'lyon',
    namespaceUid: (await ask('admin', 'GET', `/api/v1/namespaces/${namespace}`)).metadata.uid,
    target: { apiVersion: 'v1', kind: base.kind, resource, namespace, name: 'menu' },
    reason: 'FieldConflict',
    message: 'both sides changed data.price',
    fields: ['data.price'],
    base,
    site: { object: { ...base, data: data('site') }, authors: ['sam'] },
    main: { object: main, authors: ['admin'] },
  })
  const [id, author] = [
    { origin: 'merge', counter: ++counter },
    { user: 'sam', peer: 'n1' },
  ]
  await t.store.commit({ id, author, class: 'durable', preconditions: [], changes: [head] })
}

const dataIn = async (namespace: string) => (await ask('admin', 'GET', at(namespace, 'configmaps/menu'))).data
const listedFor = async (user: string) =>
  (await ask(user, 'GET', `${historyPath}/conflicts`)).items.map(
    ({ metadata }: { metadata: { name: string } }) => metadata.name,
  )

test("keeping the site's version applies its fields once, and can be undone", async () => {
  await conflictIn('one')
  await until('the warning is raised', async () => (await t.conflicts.warnings!()).length === 1)
  expect(await t.must('get', 'conflicts')).toMatch(/one +lyon +ConfigMap one\/menu +FieldConflict/)
  expect(await t.told('conflicts', 'one')).toMatch(/changed by sam.*- +price: main-price\n\+ +price: site-price/s)
  const [{ status }] = await t.linesOf('conflicts', 'one')
  expect(sideBySide(status.lines)[1]).toMatchObject({
    left: ['  price: main-price'],
    right: ['  price: site-price', '  site: "yes"'],
  })
  await t.told('resolve', 'one', '--keep', 'site', '--dry-run')
  const [{ revision }] = await t.linesOf('resolve', 'one', '--keep', 'site')
  expect(await dataIn('one')).toEqual({ price: 'site-price', main: 'yes', site: 'yes' })
  expect(await t.refusal('resolve', 'one', '--keep', 'main')).toContain('resolved already')
  await until('the warning ends', async () => (await t.conflicts.warnings!()).length === 0)
  await t.told('undo', String(revision), '--yes')
  expect(await dataIn('one')).toEqual({ price: 'main-price', main: 'yes' })
})

test('a refused resolution keeps the conflict, and a deleted object is created again', async () => {
  await conflictIn('two')
  await write('PATCH', at('two', 'configmaps/menu'), { immutable: true })
  expect(await t.refusal('resolve', 'two', '--keep', 'site')).toContain('immutable')
  await write('DELETE', at('two', 'configmaps/menu'))
  await t.told('resolve', 'two', '--keep', 'site')
  expect(await dataIn('two')).toEqual({ price: 'site-price', site: 'yes' })
})

test('a conflict needs the permissions of its object, and never shows the values of a Secret', async () => {
  await conflictIn('three', 'secrets', btoa)
  await grant('reader', 'three', ['get', 'list'], ['secrets'])
  await grant('editor', 'three', ['*'], ['secrets'])
  await grant('other', 'three', ['*'], ['configmaps'])
  expect([await listedFor('reader'), await listedFor('other')]).toEqual([['three'], []])
  const shown = JSON.stringify(await ask('reader', 'GET', `${historyPath}/conflicts/three`))
  expect(shown).toContain('(hidden')
  for (const value of ['old', 'site-price', 'main-price']) expect(shown).not.toContain(btoa(value))
  const spec = { conflict: 'three', keep: 'main' }
  expect((await post('other', 'Resolution', spec)).code).toBe(404)
  expect((await post('reader', 'Resolution', spec)).code).toBe(403)
  expect((await post('editor', 'Resolution', { ...spec, keep: 'both' })).code).toBe(422)
  expect((await post('editor', 'Resolution', spec)).status.revision).toBeNumber()
  expect((await ask('admin', 'GET', at('three', 'secrets/menu'))).data.price).toBe(btoa('main-price'))
})

test("a namespace's next tenant does not see the conflicts of the previous one", async () => {
  await conflictIn('four')
  await write('DELETE', '/api/v1/namespaces/four')
  await gone('/api/v1/namespaces/four')
  await addNamespace('four')
  await grant('next', 'four', ['*'], ['*'])
  expect([await listedFor('next'), await listedFor('admin')]).toEqual([[], ['four']])
})
