/** HelmCharts in the form that k3s stores are imported into a dual-stack node, which adopts their releases. */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { crds as definitions } from '../../agent/feature/applications/helm/definition.ts'
import { recordKey } from '../../agent/feature/applications/import/shared/summary.ts'
import {
  fileServer,
  job,
  localPathVolume,
  object,
  service,
} from '../../agent/feature/applications/import/test/objects.ts'
import { chartArchive, helmChart } from '../fixtures/helm-chart.ts'
import { k3sBinding, ofHelmChart } from '../fixtures/k3s-helm.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'
import { helm, startSourceCluster } from './source-cluster.ts'

setDefaultTimeout(600_000)

let lab: Lab
let server: Server

const path = (name: string) => join(server.directory, name)
const kubectl = (line: string) => server.kubectl(line.split(' '))
const apply = (...flags: string[]) =>
  server.skein([
    'import',
    'apply',
    path('move'),
    '--yes',
    '--skip',
    'namespace/test',
    ...flags,
    '--data-dir',
    server.dataDirectory,
  ])
const page = async () => (await server.host.run(['curl', '-s', '--noproxy', '*', '-m', '2', '51.10.0.1:30777'])).stdout

function claimedChart(namespace: string, name: string, spec: object) {
  const chart = helmChart(namespace, name, { failurePolicy: 'reinstall', createNamespace: true, ...spec })
  const annotations = { 'helmcharts.cattle.io/managed-by': 'helm-controller' }
  const metadata = { ...chart.metadata, annotations, finalizers: ['wrangler.cattle.io/on-helm-chart-remove'] }
  const installer = job(`${namespace}/helm-install-${name}`)
  Object.assign(installer.metadata, ofHelmChart)
  return [{ ...chart, metadata }, installer, k3sBinding(namespace, name)]
}

beforeAll(async () => {
  lab = await Lab.forTest('import-charts')
  server = await lab.publicServer('s1', 1, { images: ['busybox'] })
  const [claim, volume] = localPathVolume('shop/web', 's1', path('pvc-web'))
  // As in a chart, the cluster chooses the volume.
  delete claim.spec!.volumeName
  const values = { extra: [claim, fileServer('shop/web', 's1'), service('shop/web', '10.43.7.7', 30777)] }
  await Bun.write(path('pvc-web/index.html'), 'rows')
  await Bun.write(path('shop.tgz'), chartArchive())
  await Bun.write(path('values.json'), JSON.stringify(values))
  await using source = await startSourceCluster(server.host, path('source'))
  const create = (...objects: object[]) => source.kubectl(['create', '-f', '-'], manifest(...objects))
  await create(...definitions, volume, ...['shop', 'team', 'test'].map((name) => object('v1', 'Namespace', name)))
  const flags = ['-n', 'shop', '--server-side=false', '-f', path('values.json')]
  await helm(server.host, source.kubeconfig, 'install', 'shop', path('shop.tgz'), ...flags)
  await source.kubectl(['wait', 'crd', '--all', '--for=condition=Established'])
  await source.kubectl(['wait', '-n', 'shop', 'pvc/web', '--for=jsonpath={.status.phase}=Bound', '--timeout=2m'])
  await create(
    ...claimedChart('kube-system', 'shop', { targetNamespace: 'shop', values, bootstrap: true }),
    ...claimedChart('kube-system', 'test', { targetNamespace: 'test' }),
    ...claimedChart('team', 'till', { targetNamespace: 'shop' }),
  )
  await server.ask('import', 'save', path('move'), '--kubeconfig', source.kubeconfig, '--no-images')
})

afterAll(() => lab?.close())

test('the releases are adopted with their data, and a skipped namespace stays away', async () => {
  await server.up(['--cluster-cidr', '10.42.0.0/16,fd10:42::/48'])
  const { exitCode, stdout, stderr } = await apply()
  expect(exitCode, stdout + stderr).toBe(0)
  await kubectl('wait helmcharts -A --all --for=condition=Ready --timeout=100s')
  await untilEqual('the page', page, 'rows')
  expect(await kubectl('get secrets -n shop -l name=shop -o jsonpath={..labels.status}')).toBe('superseded deployed')
  expect(await kubectl('get namespaces')).not.toContain('test')
  expect(stdout).not.toMatch(/causes a warning|probably be refused/)
})

test("deleting a tenant's HelmChart ends the permissions that k3s gave it", async () => {
  await kubectl('delete -n team helmchart/till --timeout=100s')
  expect(await kubectl('get -n shop configmaps')).not.toContain('till')
  expect(await kubectl('get clusterrolebindings -o name')).not.toContain('helm-team-till')
})

test('a repeat reports data that the source has written since', async () => {
  await Bun.write(path('pvc-web/index.html'), 'newer rows')
  expect(await apply()).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('has changed since') })
  expect(await apply('--keep-copies')).toMatchObject({ exitCode: 0 })
  expect(await page()).toBe('rows')
})

test("the manual's steps after a trial bring the newer data", async () => {
  await kubectl('delete namespace shop --timeout=100s')
  await kubectl('delete pv --all --timeout=100s')
  await kubectl(`delete -n kube-system configmaps -l ${recordKey}`)
  expect(await apply()).toMatchObject({ exitCode: 0 })
  await untilEqual('the page', page, 'newer rows')
})
