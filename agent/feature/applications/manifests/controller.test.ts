import { expect, setDefaultTimeout, spyOn, test } from 'bun:test'
import { chmodSync, renameSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { podtemplates, secrets } from '../../../../api/schema/generated/resources.ts'
import { until } from '../../../../test/lab/until.ts'
import { configMap, startCluster } from './test/cluster.ts'
import { riskOf } from './trusted-path.ts'

setDefaultTimeout(120_000)

const app = (value: string) => configMap('app', { value })
const secret = (rest: string) => `apiVersion: v1\nkind: Secret\nmetadata: {name: db}\n${rest}\n`

test('events report a new directory, an edit, a replaced directory and the target of a link', async () => {
  await using cluster = await startCluster({ isWatching: true, settleMs: 20 })
  const { a, dataOf } = cluster
  const becomes = (value: string) => until(value, async () => (await dataOf('app'))?.value === value, 30_000)
  await a.sync()
  for (const value of ['created', 'edited', 'replaced', 'again']) {
    if (value === 'replaced') renameSync(a.path, `${a.path}.old`)
    a.write('sub/app.yaml', app(value))
    await becomes(value)
  }
  a.write('../git/app.yaml', app('linked'))
  symlinkSync('../../git/app.yaml', join(a.path, 'sub/.new'))
  renameSync(join(a.path, 'sub/.new'), join(a.path, 'sub/app.yaml'))
  await becomes('linked')
  a.write('../git/app.yaml', app('pulled'))
  await becomes('pulled')
})

test('the directory is noticed after its parent was replaced', async () => {
  await using cluster = await startCluster({ isWatching: true })
  const { a, dataOf } = cluster
  a.write('../config.yaml', '')
  await a.sync()
  renameSync(dirname(a.path), `${dirname(a.path)}.old`)
  a.write('app.yaml', app('one'))
  await until('the file is applied', async () => (await dataOf('app')) !== undefined, 30_000)
})

test('an applied file needs no timer and no request', async () => {
  await using cluster = await startCluster()
  const { a } = cluster
  await a.sync({ 'app.yaml': app('one') })
  const timers = spyOn(a.controller.reconciler, 'wakeAfter')
  const requests = spyOn(a, 'intercept')
  await a.sync()
  expect(timers.mock.calls.filter(([delayMs]) => delayMs > 0)).toEqual([])
  expect(requests).not.toHaveBeenCalled()
})

test('namespaces and CRDs come first, whatever the order of the files', async () => {
  await using cluster = await startCluster()
  const { a } = cluster
  const written: string[] = []
  a.intercept = ({ method, url }) => method === 'PATCH' && written.push(url.split('/').at(-2)!)
  await a.sync({
    'a.yaml': '{apiVersion: v1, kind: ConfigMap, metadata: {name: app, namespace: shop}}',
    'b.yaml': `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: tills.example.com},
      spec: {group: example.com, scope: Namespaced, names: {kind: Till, plural: tills},
      versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`,
    'c.json': '{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "namespace": "ignored"}}',
  })
  expect(written).toEqual(['namespaces', 'customresourcedefinitions', 'configmaps'])
  expect(a.controller.warnings).toEqual([])
})

test('admission and field validation apply, and a retry leaves the other objects alone', async () => {
  await using cluster = await startCluster()
  const { a, maps, revision } = cluster
  const documents = [
    '{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}}',
    '{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop}, spec: {containers: [{name: web, image: web}]}}',
    '{apiVersion: v1, kind: ConfigMap, metadata: {name: typo}, dtaa: {}}',
    '{apiVersion: example.com/v1, kind: Till, metadata: {name: till}}',
    app('one'),
  ]
  expect(await a.sync({ 'app.yaml': documents.join('\n---\n') })).toMatch(/dtaa.*violates PodSecurity.*no kind Till/s)
  await maps.delete('app')
  const before = [await revision(), a.logged.length]
  await a.sync()
  expect([await revision(), a.logged.length]).toEqual(before)
})

test('errors never quote a Secret, and a removed key leaves the Secret', async () => {
  await using cluster = await startCluster()
  const { a, server } = cluster
  const cases = {
    'stringData: {key: 771177}': 'in quotes',
    'data: {key: hunter2!}': 'not base64',
    'stringData: hunter2': 'must map keys',
    'stringData: {key: *hunter2}': 'line 4: unknown anchor',
    'stringData: {key: !hunter2!x }': 'line 4',
    'stringData: {key: !!int hunter2}': 'line 4',
    'stringData: {"key=hunter2": ""}': 'Invalid data',
    'stringdata: {key: hunter2}': 'unknown field stringdata',
    'immutable: hunter2': 'the API refused it',
  }
  for (const [rest, reason] of Object.entries(cases))
    expect(await a.sync({ 'db.yaml': secret(rest) })).toContain(reason)
  expect(JSON.stringify(a.logged)).not.toMatch(/hunter2|771177/)
  for (const keys of ['old: x, key: z', 'key: z']) await a.sync({ 'db.yaml': secret(`stringData: {${keys}}`) })
  expect((await server.client.resource(secrets, 'default').get('db')).data).toEqual({ key: btoa('z') })
})

test('.skip files, editor files, other extensions and static pods are not applied', async () => {
  await using cluster = await startCluster()
  const { a } = cluster
  a.start({ staticPodPath: join(a.path, 'pods') })
  const names =
    'a.yaml a.yaml.skip .a.yaml.swp a.yaml~ #a.yaml# ._a.yaml .git/a.yaml b.yaml.txt pods/a.yaml c/a.yaml c.skip'
  for (const name of names.split(' ')) a.write(name, app('one'))
  symlinkSync('.', join(a.path, 'loop'))
  expect((await a.sync()).match(/^\S+ \S+/gm)?.join()).toBe(
    'a.yaml skipped,b.yaml.txt skipped,c skipped,loop failed,pods skipped',
  )
  expect(await cluster.dataOf('app')).toBeUndefined()
})

test('a file that another user could change is refused', async () => {
  await using cluster = await startCluster()
  const { a } = cluster
  a.write('../git/app.yaml', app('one'))
  a.write('.keep', '')
  const target = join(a.path, '../git/app.yaml')
  symlinkSync(target, join(a.path, 'app.yaml'))
  for (const path of [dirname(a.path), a.path, dirname(target), target]) {
    chmodSync(path, 0o775)
    expect(await a.sync()).toEndWith(`chmod go-w ${path}`)
    expect(await a.controller.force('app.yaml').catch(String)).toContain('chmod go-w')
    chmodSync(path, 0o755)
  }
  expect(await cluster.dataOf('app')).toBeUndefined()
  expect(riskOf(target, Object.assign(statSync(target), { uid: 4242 }), true)).toContain('belongs to user 4242')
})

test('a file with a Secret is hidden from other users', async () => {
  await using cluster = await startCluster()
  const { a } = cluster
  const files = { 'app.yaml': app('one'), 'db.yaml': secret('stringData: {password: a}') }
  for (const [file, text] of Object.entries(files)) a.write(file, text)
  const paths = Object.keys(files).map((file) => join(a.path, file))
  for (const path of paths) chmodSync(path, 0o644)
  for (const _ of [1, 2]) expect(await a.sync()).toBe('app.yaml applied\ndb.yaml applied')
  expect(paths.map((path) => statSync(path).mode & 0o777)).toEqual([0o644, 0o640])
})

test('a file is not read while it is open for writing, or has just changed', async () => {
  await using cluster = await startCluster()
  const { a, b } = cluster
  a.write('app.yaml', app('one'))
  const handle = await open(join(a.path, 'app.yaml'), 'a')
  expect(await a.sync().finally(() => handle.close())).toContain('open for writing')
  expect(await a.sync()).toBe('app.yaml applied')
  expect(await b.start({ settleMs: 600_000 }).sync({ 'app.yaml': app('one') })).toBe('app.yaml pending')
})

test('an edge node reports its files', async () => {
  await using cluster = await startCluster({ cluster: undefined })
  expect(await cluster.a.sync()).toBe('')
  expect(await cluster.a.sync({ 'app.yaml': app('one') })).toContain('move the files to a full peer')
})

test('a renamed file may lose its last entry, but a file that is written in place or cut in a line is held', async () => {
  await using cluster = await startCluster({ isWatching: true, settleMs: 20 })
  const { a, dataOf } = cluster
  const path = join(a.path, 'app.yaml')
  const shorter = configMap('app', { first: 'one' })
  const rename = (text: string) => {
    a.write('.new', text)
    renameSync(join(a.path, '.new'), path)
  }
  const becomes = (state: string) => until(state, () => a.controller.statuses[0]?.state === state, 30_000)
  const recreate = () => {
    rmSync(path)
    a.write('app.yaml', shorter)
  }
  const restore = async () => {
    await a.sync({ 'app.yaml': configMap('app', { first: 'one', second: 'two' }) })
    await becomes('applied')
  }
  for (const truncate of [recreate, () => a.write('app.yaml', shorter), () => rename(shorter.slice(0, -2))]) {
    await restore()
    truncate()
    await becomes('held')
    expect(await dataOf('app')).toEqual({ first: 'one', second: 'two' })
  }
  rename(shorter)
  await becomes('applied')
  expect(await dataOf('app')).toEqual({ first: 'one' })
})

test('a list may repeat a key, as with kubectl apply, and all its items are stored', async () => {
  await using cluster = await startCluster()
  const { a, server } = cluster
  for (const entries of ['A=1', 'A=1 B=2 A=$(A):3', 'A=4 A=5 B=2', 'B=2 A=5', 'A=1 A=1 B=2', 'B=2']) {
    const env = entries.split(' ').map((entry) => ({ name: entry[0]!, value: entry.slice(2) }))
    const template = { spec: { containers: [{ name: 'web', image: 'web', env }] } }
    const object = { apiVersion: 'v1', kind: 'PodTemplate', metadata: { name: 'web' }, template }
    expect(await a.sync({ 'web.json': JSON.stringify(object) })).toBe('web.json applied')
    const stored = await server.client.resource(podtemplates, 'default').get('web')
    expect(stored.template!.spec!.containers[0]!.env).toEqual(env)
  }
})
