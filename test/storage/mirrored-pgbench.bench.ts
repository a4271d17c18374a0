/** Scenes of mirrored.long.ts: other projects' workloads. Each returns its figures. */
import { strict as assert } from 'node:assert'
import { join } from 'node:path'
import { build } from '../conformance/programs.ts'
import { registryNumber, serveImages } from '../conformance/registry.ts'
import { runTests } from '../conformance/run.ts'
import type { RealServer } from '../lab/real-server.ts'
import type { LanTill } from '../lab/sites/lan-till.ts'
import { databaseTemplate } from '../lab/sites/till.ts'
import { sizedClaim } from './copied-volumes.ts'
import { emptyTrash, externalTests, replicatedDriver, writeTestDriver } from './external-tests.ts'

/** Runs this machine's pgbench against two pods of one server, in alternating rounds. The rates mean little without KVM. */
export async function pgbench(till: LanTill): Promise<string> {
  const { shop } = till
  const server: RealServer = till.servers[0]!
  const databases = ['local-path', 'mirrored'].map((name, index) => ({ name, port: 5432 + index }))
  const client = (port: number, script: string): Promise<string> =>
    server.host.output(['sh', '-ec', script], {
      env: { PGHOST: shop.addressOf(server), PGPORT: `${port}`, PGUSER: 'nobody', PGDATABASE: 'postgres' },
    })
  const writtenBytes = async (): Promise<number> =>
    512 * Number(await server.machine.output("sync; awk '{print $7}' /sys/dev/block/$(mountpoint -d /)/stat"))
  for (const { name, port } of databases) {
    const template = databaseTemplate(
      { image: 'registry.test/postgres:1', ports: [{ containerPort: 5432, hostPort: port }] },
      {
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
        nodeSelector: { 'kubernetes.io/hostname': server.name },
      },
    )
    await shop.create(sizedClaim(name, '512Mi', name), {
      ...template,
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name },
    })
    await shop.kubectl(shop.office, 'wait', '--for=condition=Ready', '--timeout=170s', `pod/${name}`)
    await shop.cluster.eventually(`${name} accepts connections`, () => client(port, 'sleep 1; pg_isready'))
    await client(port, 'pgbench -iq -I dtGvp -s 2; psql -qc checkpoint')
  }
  await till.untilMirrored()
  const lines: string[] = []
  for (let round = 0; round < 3; round++)
    for (const { name, port } of databases) {
      const before = await writtenBytes()
      const report = await client(port, 'pgbench -n -c 8 -T 15; psql -qc checkpoint')
      const bytesEach = ((await writtenBytes()) - before) / Number(/actually processed: (\d+)/.exec(report)![1])
      lines.push(`${name}: ${/tps = (\d+\.\d)/.exec(report)![1]} commits/s, ${(bytesEach / 1000).toFixed(1)} kB/commit`)
    }
  await shop.kubectl(shop.office, 'delete', 'pods', '--all')
  return lines.join('\n')
}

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
  return `${passed} passed`
}
