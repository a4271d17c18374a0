import { afterEach, beforeEach, expect, test } from 'bun:test'
import { appendFileSync, chmodSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { helmChart } from '../../../../../test/fixtures/helm-chart.ts'
import { startTestServer, type TestServer } from '../../../../../test/kubectl/test-server.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { reportOf } from '../command/plan-report.ts'
import { copyAtRest } from '../data/copy.ts'
import { Api } from '../model/api.ts'
import { isFinishedJob, nameOf, pathOf, type SavedCluster } from '../model/item.ts'
import { planImport } from '../model/plan.ts'
import { saveVolumes } from '../source/save-volumes.ts'
import { readSaved, writeSaved } from '../source/saved-directory.ts'
import { sendTo } from '../start.ts'
import { completed, deployment, job, localPathVolume, object, ownedBy, tillCrd } from '../test/objects.ts'
import { itemOf, savedOf, withUid } from '../test/saved.ts'
import { ImportRun } from './import-run.ts'
import { prepare } from './prepare.ts'
import { rehearse } from './target.ts'

let server: TestServer
let api: Api
const path = (name: string) => join(server.directory, name)
const core = '/api/v1/namespaces/default'
const webPath = '/apis/apps/v1/namespaces/default/deployments/web'

beforeEach(async () => {
  server = await startTestServer()
  api = new Api(sendTo(server.server))
  for (const name of ['a', 'b', 's1', 's2']) mkdirSync(path(name))
  for (const name of ['a', 'b']) writeFileSync(path(`${name}/rows`), name)
})
afterEach(() => server.stop())

/** Returns the problems. */
async function apply(
  saved: SavedCluster,
  { nodeName = 's1', through = api, keepCopies = false } = {},
): Promise<string> {
  const run = await prepare(through, saved, {
    nodeName,
    keepCopies,
    directory: server.directory,
    volumeDirectory: path(nodeName),
  })
  await new ImportRun({ ...run, report() {} }).run()
  return run.plan.steps.flatMap(({ problem }) => problem ?? []).join('\n')
}

const oneVolume = () => [deployment('default/web'), ...localPathVolume('default/a', 's1', path('a'))]

test('workloads wait for the volumes of all nodes, and a repeat undoes nothing', async () => {
  const saved = savedOf(...oneVolume(), ...localPathVolume('default/b', 's2', path('b'), 'hostPath'))
  expect(await apply(saved)).toStartWith('belongs on s2')
  expect(await api.find(webPath)).toBeUndefined()
  appendFileSync(path('a/rows'), ' later')
  expect(await apply(saved)).toContain('differs from the source')
  expect(await apply(saved, { nodeName: 's2' })).toStartWith('belongs on s1')
  expect(await apply(saved, { keepCopies: true })).toBe('')

  writeFileSync(path('s1/pvc-a/rows'), 'written in Skein')
  await api.request('DELETE', webPath)
  expect(await apply(saved)).toBe('')
  expect(readFileSync(path('s1/pvc-a/rows'), 'utf8')).toBe('written in Skein')
  expect(await api.find(webPath)).toBeUndefined()
}, 120_000)

test('a volume that is open for writing, or changes during the copy, is not used', async () => {
  {
    await using _file = await open(path('a/rows'), 'r+')
    expect(await apply(savedOf(...oneVolume()))).toContain('is in use by')
    expect(await api.find(webPath)).toBeUndefined()
  }
  const copying = copyAtRest(path('b'), path('s1/copy'), () => appendFileSync(path('b/rows'), '!'))
  expect(String(await failureOf(copying))).toContain('changed during the copy')
  expect(existsSync(path('s1/copy'))).toBe(false)
  await copyAtRest(path('b'), path('s1/copy'))
  expect(readFileSync(path('s1/copy/rows'), 'utf8')).toBe('b!')
}, 120_000)

test('saved volumes are used on another server, unless the transfer changed them', async () => {
  const saved = savedOf(...oneVolume())
  chmodSync(path('a/rows'), 0o600)
  await saveVolumes(
    planImport(saved, {}).steps.flatMap(({ volume }) => volume ?? []),
    server.directory,
    () => {},
  )
  renameSync(path('a'), path('elsewhere'))
  chmodSync(path('volumes/pvc-a/rows'), 0o644)
  expect(await apply(saved)).toContain('has lost files')
  chmodSync(path('volumes/pvc-a/rows'), 0o600)
  expect(await apply(saved)).toBe('')
  expect(readFileSync(path('s1/pvc-a/rows'), 'utf8')).toBe('a')
}, 120_000)

test('another PVC of the same name and a refused Secret hold the workloads', async () => {
  await api.request('POST', `${core}/persistentvolumeclaims`, oneVolume()[1])
  const problems = await apply(
    savedOf(...oneVolume(), object('v1', 'Secret', 'default/bad', { data: { 'hush!': '' } })),
  )
  expect(problems).toMatch(/with other data.*\nwas refused with status 422$/)
  expect(await api.find(webPath)).toBeUndefined()
}, 120_000)

test('after an interruption at any write, a repeat restores owners and status, and no Job can run', async () => {
  await apply(savedOf(tillCrd))
  // No controller runs here.
  const conditions = ['NamesAccepted', 'Established'].map((type) => ({ type, status: 'True' }))
  const crdPath = pathOf(itemOf(tillCrd))
  await api.request('PATCH', `${crdPath}/status`, {
    status: { conditions, acceptedNames: (await api.find(crdPath))!.spec!.names },
  })
  for (let limit = 1, isInterrupted = true; isInterrupted; limit++) {
    const namespace = `n${limit}`
    const till = withUid(object('example.com/v1', 'Till', `${namespace}/till`, { status: { serial: 7 } }))
    const secret = object('v1', 'Secret', `${namespace}/key`, {}, ownedBy(till))
    const jobs = [{ ...job(`${namespace}/done`), status: completed }, job(`${namespace}/open`)]
    const saved = { ...savedOf(object('v1', 'Namespace', namespace), tillCrd, till, secret, ...jobs), id: namespace }
    let writes = 0
    const through = new Api(async (method, target, body) => {
      const reply = await api.send(method, target, body)
      if (method !== 'GET' && !target.includes('dryRun') && ++writes >= limit) throw new Error('interrupted')
      return reply
    })
    const jobStates = async () =>
      (await api.list(`/apis/batch/v1/namespaces/${namespace}/jobs`)).map((one) => [
        isFinishedJob(one),
        one.spec!.suspend,
      ])
    isInterrupted = (await apply(saved, { through }).catch(({ message }) => message)) === 'interrupted'
    expect(await jobStates()).not.toContainEqual([false, false])
    expect(await apply(saved)).toBe('')
    expect(await jobStates()).toEqual([
      [true, false],
      [false, true],
    ])
    const owner = await api.request('GET', `/apis/example.com/v1/namespaces/${namespace}/tills/till`)
    expect(owner.status).toEqual({ serial: 7 })
    expect((await api.request('GET', `/api/v1/namespaces/${namespace}/secrets/key`)).metadata).toMatchObject(
      ownedBy(owner),
    )
  }
}, 120_000)

test('data that the source wrote after a finished import is reported until it is accepted', async () => {
  const saved = savedOf(...oneVolume())
  expect(await apply(saved)).toBe('')
  await api.request('DELETE', '/api/v1/persistentvolumes/pvc-a')
  await api.send('PATCH', '/api/v1/persistentvolumes/pvc-a', '{"metadata":{"finalizers":null}}')
  appendFileSync(path('a/rows'), ' later')
  expect(await apply(saved)).toContain('has changed since')
  expect(await apply(saved, { keepCopies: true })).toBe('')
  expect(await apply(saved)).toBe('')
  expect(readFileSync(path('s1/pvc-a/rows'), 'utf8')).toBe('a')
  expect(await api.find('/api/v1/persistentvolumes/pvc-a')).toBeUndefined()
}, 120_000)

test('an empty directory at the old path neither hides nor overwrites a saved volume', async () => {
  const saved = savedOf(...oneVolume())
  const volumes = planImport(saved, {}).steps.flatMap(({ volume }) => volume ?? [])
  await saveVolumes(volumes, server.directory, () => {})
  renameSync(path('a/rows'), path('elsewhere'))
  await saveVolumes(volumes, server.directory, () => {})
  expect(await apply(saved)).toBe('')
  expect(readFileSync(path('s1/pvc-a/rows'), 'utf8')).toBe('a')
}, 120_000)

test('a Secret that exists with another password holds the workloads', async () => {
  const secret = (password: string) => object('v1', 'Secret', 'default/db', { data: { password: btoa(password) } })
  await api.request('POST', `${core}/secrets`, secret('generated'))
  expect(await apply(savedOf(deployment('default/web'), secret('original')))).toContain('with other data')
  expect(await api.find(webPath)).toBeUndefined()
  expect(await apply(savedOf(secret('generated')))).toBe('')
}, 120_000)

test('saving again keeps the pods that the drain has deleted', async () => {
  const node = (unschedulable: boolean) => object('v1', 'Node', 'old', { spec: { unschedulable } })
  const pod = object('v1', 'Pod', 'default/bare', { spec: { nodeName: 'old', restartPolicy: 'Always' } })
  const save = async (...objects: (typeof pod)[]) => {
    await writeSaved(path('move'), savedOf(object('v1', 'Namespace', 'default'), ...objects))
    return (await readSaved(path('move'))).items.map(nameOf).slice(2)
  }
  await save(node(false), pod)
  expect(await save(node(true), pod)).toEqual(['pod/default/bare'])
  expect(await save(node(true))).toEqual(['pod/default/bare'])
  expect(await save(node(false))).toEqual([])
}, 120_000)

test('the plan names a volume that was created after the save', () => {
  for (const name of ['pvc-a_default_a', 'pvc-new_default_new']) mkdirSync(path(name))
  const plan = planImport(savedOf(...localPathVolume('default/a', 's1', path('pvc-a_default_a'))), {})
  const { notes } = reportOf(plan, server.directory, path('absent/volumes'))
  expect(notes.filter(({ text }) => text.includes('no saved PV'))).toMatchObject([
    { subject: path('pvc-new_default_new') },
  ])
}, 120_000)

test('a HelmChart of kube-system is not checked as that of a tenant', async () => {
  const paths: string[] = []
  const recorder = new Api(async (_, target) => {
    paths.push(target)
    return { code: 201, text: '{}' }
  })
  const target = { items: [], servedTypes: new Set(['helmcharts.helm.cattle.io']), isDone: () => false }
  await rehearse(recorder, planImport(savedOf(helmChart('kube-system', 'shop')), {}), target)
  expect(paths).toEqual([expect.stringContaining('/namespaces/kube-system/')])
})
