/** A scene of mirrored.long.ts: five of Kubernetes' external storage tests on ReadWriteOnce mirrors. SKEIN_PATTERN chooses others. */
import { strict as assert } from 'node:assert'
import { join } from 'node:path'
import { build } from '../conformance/programs.ts'
import { registryNumber, serveImages } from '../conformance/registry.ts'
import { runTests } from '../conformance/run.ts'
import type { LanTill } from '../lab/sites/lan-till.ts'
import { emptyTrash, externalTests, replicatedDriver, writeTestDriver } from './external-tests.ts'

const externalSelection = [
  'default fs...*provisioning should provision storage with mount options',
  'default fs...*provisioning should provision storage with snapshot data source',
  'default fs..allowExpansion.*should resize volume when PVC is edited while pod is using it',
  'Dynamic PV .default fs...*subPath should support existing directory( |$)',
  'fsgroupchangepolicy .Always..LinuxOnly., pod created with an initial fsgroup, new pod fsgroup applied',
].join('|')

export async function external({ shop: { cluster, office: server } }: LanTill): Promise<string> {
  const pattern = process.env.SKEIN_PATTERN || externalSelection
  await build()
  const { host, address } = await (await cluster.lab.segment()).publicHost('registry', registryNumber)
  const registry = `${address}:5000`
  await using _images = await serveImages(host, join(server.directory, 'registry'), registry)
  const mirror = { endpoint: [`http://${registry}`] }
  const settings = `registries.yaml=${JSON.stringify({ mirrors: { 'registry.k8s.io': mirror, 'docker.io': mirror } })}`
  await server.kubectl([
    '-n',
    'kube-system',
    'create',
    'secret',
    'generic',
    'skein-registries',
    '--from-literal',
    settings,
  ])
  await server.ask('volumes', 'definitions')
  const flags = [
    ...(await writeTestDriver(join(server.directory, 'driver.json'), replicatedDriver('mirrored'))),
    '--allowed-not-ready-nodes=1',
  ]
  const done = new AbortController()
  const emptying = emptyTrash(server, done.signal)
  const target = { host: server.host, kubeconfig: server.kubeconfig, nodes: 2, flags }
  const choice = { ...externalTests('mirrored', pattern), processes: 2 }
  const { passed, failures } = await runTests(target, choice).finally(() => done.abort())
  await emptying
  assert.deepEqual(failures, [])
  assert.ok(passed > 0)
  return `${passed} passed`
}
