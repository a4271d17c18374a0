/** The program of a HelmChart's Job, with the real Helm, against an API server and a repository on loopback. */
import '../lab/needs-root.ts'
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inputSecret } from '../../agent/feature/applications/helm/objects.ts'
import { withRemedy } from '../../agent/feature/applications/helm/remedy.ts'
import { installInputs, type JobInputs, uninstallInputs } from '../../agent/feature/applications/helm/request.ts'
import type { HelmChartConfigSpec, HelmChartSpec } from '../../agent/feature/applications/helm/shared/kind.ts'
import { openClients, requireClients } from '../../agent/payload/client-programs.ts'
import {
  configmaps,
  customresourcedefinitions,
  jobs,
  namespaces,
  persistentvolumeclaims,
  podtemplates,
  secrets,
} from '../../api/schema/generated/resources.ts'
import { serveChartElsewhere } from '../fixtures/chart-servers.ts'
import { chartArchive, helmChart, hookJob, sampleCrd } from '../fixtures/helm-chart.ts'
import { makeCertificates } from '../fixtures/registry/registry.ts'
import { output } from '../lab/command.ts'
import { until } from '../lab/until.ts'
import { startTestServer } from './test-server.ts'

setDefaultTimeout(120_000)

const t = await startTestServer()
const programs = await openClients(requireClients(), [join(t.directory, 'programs')])
const env = { HOME: t.directory, KUBECONFIG: await t.kubeconfig('admin', ['system:masters']) }
const repoCA = readFileSync(makeCertificates(t.directory, '127.0.0.1'), 'utf8')
let downloads = 0
const repository = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  tls: { cert: Bun.file(join(t.directory, 'own.crt')), key: Bun.file(join(t.directory, 'own.key')) },
  fetch({ url, headers }) {
    downloads++
    if (headers.get('authorization') !== `Basic ${btoa('ann:secret')}`) return new Response('', { status: 401 })
    if (url.endsWith('.tgz')) return new Response(chartArchive(url.slice(-9, -4)))
    const shop = ['2.0.0', '1.0.0'].map((version) => ({ name: 'shop', version, urls: [`shop-${version}.tgz`] }))
    return Response.json({ apiVersion: 'v1', entries: { shop } })
  },
})
const fromRepository = {
  chartContent: '',
  chart: 'shop',
  repo: repository.url.href,
  repoCA,
  authSecret: { name: 'any' },
}
const secret = {
  metadata: { uid: '1' },
  data: { username: btoa('ann'), password: btoa('secret\n'), values: btoa('{c: 3, d: 3}') },
}

afterAll(async () => {
  await repository.stop(true)
  await t.stop()
})

/** Returns a function that starts the container, each time in the same pod. `message` is empty after a success. */
function podFor(inputs: JobInputs) {
  const [folder, TMPDIR] = ['inputs', 'tmp'].map((name) => mkdtempSync(join(t.directory, name))) as [string, string]
  for (const [name, data] of Object.entries(inputSecret(helmChart('default', 'any'), inputs, {}).data!))
    writeFileSync(join(folder, name), data, 'base64')
  const TERMINATION_LOG = join(TMPDIR, 'message')
  return () => {
    const child = Bun.spawn([join(programs, 'kubectl'), 'skein-helm-job', folder], {
      env: { ...env, TMPDIR, TERMINATION_LOG },
      stdio: ['ignore', 'ignore', 'ignore'],
      detached: true,
    })
    const message = child.exited.then((code) => child.signalCode ?? (code ? readFileSync(TERMINATION_LOG, 'utf8') : ''))
    return { pid: child.pid, message }
  }
}

const installer = (name: string, spec: HelmChartSpec, config?: HelmChartConfigSpec, namespace = 'default') =>
  podFor(
    installInputs(helmChart(namespace, name, spec), {
      config,
      secret: () => secret,
      configMap: () => ({ data: { 'ca.crt': repoCA } }),
    }),
  )
const install = (...args: Parameters<typeof installer>) => installer(...args)().message
const uninstall = (name: string) => podFor(uninstallInputs(helmChart('default', name)))().message
const shown = (name: string) => t.client.resource(configmaps, 'default').get(name)
const revisions = async (name: string) =>
  (await t.client.resource(secrets, 'default').list({ labelSelector: `name=${name}` })).items.map(
    ({ metadata }) => metadata!.labels!.status,
  )

test('values override each other in the order of k3s, and removed values are gone', async () => {
  const spec = {
    valuesContent: '\ufeffa: 1\r\nb: 1\r\n',
    values: { b: 2, c: 2 },
    valuesSecrets: [{ name: 'any', keys: ['values'] }],
    set: { e: 5, f: 'x,y\\,z', g: 'true', 'h.i': '07', j: '{p,q\\,r}', k: '{{ .a }},b' },
  }
  expect(await install('values', spec, { valuesContent: '{d: 4, e: 4}' })).toBe('')
  expect(JSON.parse((await shown('values')).data!.values!)).toEqual({
    a: 1,
    b: 2,
    c: 3,
    d: 4,
    e: 5,
    f: 'x,y,z',
    g: true,
    h: { i: '07' },
    j: ['p', 'q,r'],
    k: '{{ .a }},b',
  })
  expect(await install('values', {})).toBe('')
  expect((await shown('values')).data!.values).toBe('{}')
  expect(await uninstall('values')).toBe('')
  expect(await revisions('values')).toEqual([])
})

test('a repository needs its CA and password, and a retry downloads nothing', async () => {
  expect(await install('private', { ...fromRepository, repoCA: '' })).toContain('unknown authority')
  expect(
    await install('private', { ...fromRepository, repoCA: '', insecureSkipTLSVerify: true, authSecret: {} }),
  ).toContain('401')
  const start = installer('private', {
    ...fromRepository,
    repoCA: '',
    repoCAConfigMap: { name: 'any' },
    valuesContent: '[',
  })
  await start().message
  const before = downloads
  expect(await start().message).toContain('failed to parse')
  expect(downloads).toBe(before)
})

test('a release is adopted in place at its version, and only by a matching HelmChart', async () => {
  const archive = join(t.directory, 'shop.tgz')
  writeFileSync(archive, chartArchive())
  await output([join(programs, 'helm'), 'install', 'old', archive, '--server-side=false'], { env })
  const { uid } = (await shown('old')).metadata!
  expect(await install('old', { chartContent: chartArchive('1.0.0', 'other').toString('base64') })).toContain(
    'of the chart shop',
  )
  const invalid = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'Invalid' } }
  const failing = installer('old', { failurePolicy: 'reinstall', values: { extra: [invalid] } })
  for (const _ of [1, 2]) expect(await failing().message).toContain('Invalid')
  expect(await uninstall('old')).toBe('')
  expect(await install('old', { ...fromRepository, forceConflicts: true })).toBe('')
  expect(await shown('old')).toMatchObject({ metadata: { uid }, data: { version: '1.0.0' } })
  expect(await install('old', { targetNamespace: 'default' }, {}, 'kube-system')).toContain('another HelmChart')
  expect(await install('old', { ...fromRepository, version: '^2' })).toBe('')
  expect((await shown('old')).data!.version).toBe('2.0.0')
})

test('without a version, a change of the values keeps the installed version', async () => {
  const versionAfter = async (spec: HelmChartSpec) => {
    const sources = { secret: () => secret, configMap: () => undefined }
    const chart = helmChart('default', 'pinned', { ...fromRepository, ...spec })
    expect(await podFor(installInputs(chart, sources))().message).toBe('')
    return (await shown('pinned')).data!.version
  }
  expect(await versionAfter({ version: '1.0.0' })).toBe('1.0.0')
  expect(await versionAfter({ values: { a: 1 } })).toBe('1.0.0')
})

test('an upgrade overwrites a change by hand, and a variable may be listed twice', async () => {
  const env = ['1', '2'].map((value) => ({ name: 'TZ', value }))
  const template = { spec: { containers: [{ name: 'web', image: 'web', env }] } }
  const extra = [{ apiVersion: 'v1', kind: 'PodTemplate', metadata: { name: 'edited' }, template }]
  expect(await install('edited', { values: { extra } })).toBe('')
  expect(await t.client.resource(podtemplates, 'default').get('edited')).toMatchObject({ template })
  await t.kubectl('patch', 'configmap', 'edited', '-p', '{"data": {"version": "by hand"}}')
  const refusal = await install('edited', { forceConflicts: false, values: { extra } })
  expect(withRemedy(helmChart('default', 'edited'), String(refusal))).toContain('set spec.forceConflicts')
  expect(await install('edited', { values: { extra, price: 2 } })).toBe('')
  expect((await shown('edited')).data!.version).toBe('1.0.0')
})

test("a first install does not overwrite an existing CRD with the chart's", async () => {
  await t.client.resource(customresourcedefinitions).create(sampleCrd('Till', 'newer'))
  const archive = chartArchive('1.0.0', 'shop', { 'crds/till.yaml': JSON.stringify(sampleCrd('Till')) })
  expect(await install('crds', { chartContent: archive.toString('base64') })).toContain('conflict')
})

test('an uninstall keeps PVCs, CRDs and namespaces, and the next install adopts them', async () => {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const object = (kind: string, name: string, more = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, ...more })
  const items = [object('PersistentVolumeClaim', 'listed', { spec }), object('ConfigMap', 'listed')]
  const extra = [
    object('PersistentVolumeClaim', 'data', { spec }),
    object('Namespace', 'own'),
    sampleCrd('Order'),
    { apiVersion: 'v1', kind: 'List', items },
  ]
  const kept = async () =>
    [
      ...(await t.client.resource(persistentvolumeclaims, 'default').list()).items,
      await t.client.resource(namespaces).get('own'),
      await t.client.resource(customresourcedefinitions).get('orders.example.com'),
    ].map(({ metadata }) => [metadata!.uid, metadata!.deletionTimestamp])
  expect(await install('kept', { values: { extra } })).toBe('')
  const before = await kept()
  expect(await uninstall('kept')).toBe('')
  for (const name of ['kept', 'listed']) expect(await shown(name).catch(String)).toContain('not found')
  expect(await kept()).toEqual(before)
  expect(await install('kept', { values: { extra } })).toBe('')
  expect(await kept()).toEqual(before)
})

test('another server gets the password only on request, and a range works with oci:// entries', async () => {
  await using elsewhere = serveChartElsewhere()
  for (const [name, spec, getsPassword] of [
    ['web', {}, false],
    ['oci', { plainHTTP: true }, false],
    ['web', { authPassCredentials: true }, true],
  ] as const) {
    const more = { chart: 'shop', chartContent: '', version: '1.x', authSecret: { name: 'any' } }
    expect(await install('elsewhere', { ...more, ...spec, repo: `${elsewhere.indexUrl}${name}` })).toBe('')
    expect(elsewhere.gotPassword()).toBe(getsPassword)
  }
})

const password = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'password' } }

test.each([
  ['stateless', 'reinstall', [], ['deployed']],
  ['stateful', 'reinstall', [password], ['deployed', 'failed', 'failed']],
  ['aborted', 'abort', [], ['deployed', 'failed']],
] as const)(
  'a failed upgrade of the %s release, with failurePolicy %s',
  async (name, failurePolicy, extra, expected) => {
    expect(await install(name, { values: { immutable: true, extra } })).toBe('')
    const start = installer(name, { failurePolicy, values: { immutable: true, price: 2 } })
    expect(await start().message).toContain('immutable')
    await start().message
    expect(await revisions(name)).toEqual([...expected])
  },
)

test.each([
  ['SIGTERM', 'failed', '1h'],
  ['SIGKILL', 'pending-install', '1s'],
] as const)('after %s in mid-install, the next Job continues', async (signal, status, timeout) => {
  const [name, hooks] = [signal.toLowerCase(), t.client.resource(jobs, 'default')]
  const { pid, message } = installer(name, { values: { extra: [hookJob('true')] } })()
  await until('Helm waits for its hook', async () => (await hooks.list()).items.length > 0).finally(() =>
    process.kill(signal === 'SIGKILL' ? -pid : pid, signal),
  )
  await message
  await hooks.delete('hook', { propagationPolicy: 'Background' })
  expect(await revisions(name)).toEqual([status])
  expect(await install(name, { timeout, failurePolicy: 'reinstall' })).toBe('')
  expect(await revisions(name)).toEqual(['superseded', 'deployed'])
})
