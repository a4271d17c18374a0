import { expect, setDefaultTimeout, spyOn, test } from 'bun:test'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { ApiError } from '../../../../api/object/api-error.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import { configMap, startCluster } from './test/cluster.ts'

setDefaultTimeout(120_000)

const version = (value: string, file = 'app.yaml') => ({ [file]: configMap('app', { value }) })
const applied = 'app.yaml applied'

test('a restart, a comment and a second node with the same file write nothing', async () => {
  await using cluster = await startCluster()
  const { a, b, maps, revision } = cluster
  expect(await a.sync(version('one'))).toBe(applied)
  await maps.delete('app')
  const before = await revision()
  await a.controller.stop()
  expect(await a.start().sync()).toBe(applied)
  expect(await b.sync(version('one # comment'))).toBe(applied)
  expect(await revision()).toBe(before)
  await b.controller.force('app.yaml')
  expect(await cluster.dataOf('app')).toEqual({ value: 'one' })
})

test('a node that missed a change is held, even with an edit, until it is confirmed', async () => {
  await using cluster = await startCluster()
  const { a, b, dataOf } = cluster
  for (const node of [a, b]) await node.sync(version('one'))
  await a.controller.stop()
  expect(await a.start().sync(version('two'))).toBe(applied)
  for (const value of ['one', 'three'])
    expect(await b.sync(version(value))).toContain('held a applied a different version')
  expect(b.controller.warnings).toMatchObject([{ code: 'auto-apply-held' }])
  expect(await dataOf('app')).toEqual({ value: 'two' })
  await b.controller.force(join(b.path, 'app.yaml'))
  expect(await a.sync()).toContain('held b applied')
  expect(await dataOf('app')).toEqual({ value: 'three' })
})

test('a rollback is applied, and a late copy of the bad version does not undo it', async () => {
  await using cluster = await startCluster()
  const { a, b } = cluster
  await b.sync(version('good'))
  for (const value of ['good', 'bad', 'good']) expect(await a.sync(version(value))).toBe(applied)
  expect(await b.sync(version('bad'))).toContain('held')
  expect(await cluster.dataOf('app')).toEqual({ value: 'good' })
})

test('of two simultaneous versions, one is applied and the other is held', async () => {
  await using cluster = await startCluster()
  const { a, b } = cluster
  await Promise.all([a.sync(version('a')), b.sync(version('b'))])
  const [winner, loser] = (await cluster.dataOf('app'))!.value === 'a' ? [a, b] : [b, a]
  expect(await winner.sync()).toBe(applied)
  expect(await loser.sync()).toContain('held')
})

test('a delayed write of an older version is repaired', async () => {
  await using cluster = await startCluster()
  const { a, b } = cluster
  a.intercept = async ({ method }) => {
    if (method === 'PATCH') for (const value of ['one', 'two']) await b.sync(version(value))
  }
  await a.sync(version('one'))
  expect(await b.sync()).toBe(applied)
  expect(await cluster.dataOf('app')).toEqual({ value: 'two' })
})

test('an object moves to another file only on a node that had its current file', async () => {
  await using cluster = await startCluster()
  const { a, b } = cluster
  await a.sync(version('one'))
  expect(await b.sync(version('old', 'old.yaml'))).toContain('held a applied ConfigMap app from app.yaml')
  expect(await a.sync(version('two', 'new.yaml'))).toContain('app.yaml defines ConfigMap app differently')
  rmSync(join(a.path, 'app.yaml'))
  expect(await a.sync()).toBe('new.yaml applied')
  expect(await b.sync(version('one'))).toContain('from new.yaml')
  expect(await cluster.dataOf('app')).toEqual({ value: 'two' })
})

test('files on different nodes may repeat an identical object', async () => {
  await using cluster = await startCluster()
  await cluster.a.sync(version('one', 'other.yaml'))
  expect(await cluster.b.sync(version('one'))).toBe(applied)
})

test('a file whose record is damaged is held', async () => {
  await using cluster = await startCluster()
  const { a, server } = cluster
  await a.sync(version('one'))
  const records = server.client.resource(secrets, 'kube-system')
  await records.update({ ...(await records.list()).items[0]!, data: {} })
  expect(await a.sync()).toContain('held its record was deleted')
  expect(await a.controller.force('app.yaml')).toMatchObject({ state: 'applied' })
})

test('without quorum, only a changed file is reported, and it is applied afterwards', async () => {
  await using cluster = await startCluster()
  const { a, server } = cluster
  await a.sync(version('one'))
  const outage = spyOn(server.api.registry, 'refresh').mockImplementation(() =>
    Promise.reject(new ApiError(503, 'ServiceUnavailable', 'no quorum')),
  )
  expect(await a.sync()).toBe(applied)
  expect(await a.sync(version('two'))).toBe('app.yaml failed no quorum')
  outage.mockRestore()
  expect(await a.sync()).toBe(applied)
})

test('truncated, emptied and removed files delete nothing', async () => {
  await using cluster = await startCluster()
  const { a, dataOf, maps } = cluster
  const data = { first: 'one', second: 'two' }
  const text = `${configMap('app', data)}---\n${configMap('db', data)}`
  await a.sync({ 'app.yaml': text })
  expect(await a.sync({ 'app.yaml': text.slice(0, text.indexOf('  second')) })).toContain('held it may be truncated')
  expect(await a.sync({ 'app.yaml': '' })).toContain('skipped')
  expect(await a.sync({ 'app.yaml': configMap('app', data) })).toBe(applied)
  expect(await dataOf('db')).toEqual(data)
  expect(await a.controller.list()).toMatchObject([{ node: 'a', orphans: ['ConfigMap db'] }])
  await maps.delete('db')
  expect(await a.controller.list()).toMatchObject([{ orphans: [] }])
  rmSync(a.path, { recursive: true })
  expect(await a.sync()).toBe('')
  expect(await dataOf('app')).toEqual(data)
})
