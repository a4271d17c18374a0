/** Two source nodes are imported. Skein's first node replaces the source's API server on the same host and port. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  deployment,
  fileServer,
  job,
  localPathVolume,
  object,
  ofAddon,
  ownedBy,
  service,
  tillCrd,
} from '../../agent/feature/applications/import/test/objects.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { databaseSet, postgresShell } from '../storage/databases.ts'
import { helm, startSourceCluster } from './source-cluster.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-import-'))
const [database, files] = [join(root, 'storage/pvc-db_shop_db'), join(root, 'storage/pvc-files_shop_files')]
const [move, chart] = [join(root, 'move'), join(root, 'chart')]
const rowsQuery = "select count(*), md5(string_agg(item, '' order by id)) from orders"
const choices = ['--node', 'old-1=s1', 'old-2=s2', '--yes']
let lab: Lab
let first: Server
let second: Server
let rows: string

const shell = (script: string) => output(['sh', '-ec', script], { timeoutMs: 300_000 })
const asPostgres = (script: string) =>
  output(
    [
      'setpriv',
      '--reuid=65534',
      '--regid=65534',
      '--clear-groups',
      'sh',
      '-ec',
      `cd /; ${postgresShell(database, root)}${script}`,
    ],
    { timeoutMs: 300_000 },
  )
/** Of contents, owners, modes, times and links. */
const digestOf = (directory: string) => shell(`tar -c --sort=name --numeric-owner -C ${directory} . | md5sum`)
const query = async (text: string) =>
  (await first.host.run(['psql', 'host=10.43.5.5 user=nobody dbname=postgres connect_timeout=2', '-Atc', text])).stdout
const applyWords = (server: Server) => ['import', 'apply', move, ...choices, '--data-dir', server.dataDirectory]

async function timed<Result>(what: string, work: Promise<Result>): Promise<Result> {
  const startMs = performance.now()
  const result = await work
  console.log(`${what}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`)
  return result
}

beforeAll(async () => {
  lab = await Lab.forTest('import-long')
  first = await lab.publicServer('s1', 1, { images: ['busybox'] })
  second = await lab.publicServer('s2', 2, { images: ['busybox'] })
  await shell(`mkdir -p ${database} ${files}; chmod -R 777 ${root}; cd ${files}; echo page >index.html; ln index.html hard; ln -s /absent soft
    truncate -s 200M sparse; echo end >>sparse; mkfifo pipe; mkdir shared; chown 12:34 shared; chmod 2750 shared`)
  rows = await asPostgres(`serve; echo 'host all all all trust' >>$PGDATA/pg_hba.conf
    psql -qc 'create table orders as select id, md5(random()::text) item from generate_series(1, 1000000) id'; psql -Atc "${rowsQuery}"`)
  const objects = [
    databaseSet('db', `${postgresShell()} exec postgres -k /tmp -h 0.0.0.0`),
    service('shop/db', '10.43.5.5', undefined, 5432),
    fileServer('shop/files', 'old-2'),
    service('shop/files', '10.43.6.6', 30666),
    job('shop/migrate'),
    object('example.com/v1', 'Till', 'shop/front', { spec: { revision: '{{ .Release.Revision }}' } }),
    object('v1', 'ConfigMap', 'shop/settings', { data: { revision: '{{ .Release.Revision }}' } }),
  ]
  await Bun.write(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0')
  await Bun.write(join(chart, 'crds/tills.yaml'), JSON.stringify(tillCrd))
  await Bun.write(
    join(chart, 'templates/all.yaml'),
    objects.map((one) => JSON.stringify(one, undefined, 1)).join('\n---\n'),
  )
}, 600_000)

afterAll(async () => {
  await asPostgres('pg_ctl stop -s -m immediate || true')
  await lab?.close()
  rmSync(root, { recursive: true })
}, 300_000)

test('save only reads the source', async () => {
  await using source = await startSourceCluster(first.host, join(root, 'source'))
  const kubectl = (...args: string[]) => source.kubectl(['-n', 'shop', ...args])
  await helm(first.host, source.kubeconfig, 'install', 'shop', chart, '-n', 'shop', '--create-namespace')
  const till = JSON.parse(await kubectl('get', 'till/front', '-o', 'json'))
  const objects = [
    ...['old-1', 'old-2'].map((name) => object('v1', 'Node', name, {}, { labels: { rack: name } })),
    ...localPathVolume('shop/db', 'old-1', database),
    ...localPathVolume('shop/files', 'old-2', files, 'hostPath'),
    ...Array.from({ length: 500 }, (_, index) => object('v1', 'Secret', `shop/key-${index}`, {}, ownedBy(till))),
    deployment('kube-system/coredns', {}, ofAddon('coredns')),
  ]
  await source.kubectl(['create', '-f', '-'], manifest(...objects))
  const names = { kind: 'HelmChart', plural: 'helmcharts' }
  const chartCrd = {
    ...tillCrd,
    metadata: { name: 'helmcharts.helm.cattle.io' },
    spec: { ...tillCrd.spec, group: 'helm.cattle.io', names },
  }
  await source.kubectl(['create', '-f', '-'], manifest(chartCrd))
  await kubectl('wait', 'crd', '--all', '--for=condition=Established')
  const spec = { targetNamespace: 'shop', chartContent: await shell(`tar -cz -C ${root} chart | base64 -w0`) }
  await source.kubectl(
    ['create', '-f', '-'],
    manifest(object('helm.cattle.io/v1', 'HelmChart', 'kube-system/shop', { spec }, ofAddon('shop'))),
  )
  const jobPod = async () => (await kubectl('get', 'pods', '-l', 'job-name', '-o', 'name')).trim()
  await until('the Job has a pod', async () => (await jobPod()) !== '')
  for (const name of [await jobPod(), 'till/front'])
    await kubectl('patch', name, '--subresource=status', '--type=merge', '-p', '{"status":{"phase":"Succeeded"}}')
  await kubectl('wait', 'job/migrate', '--for=condition=Complete')
  await kubectl('wait', 'pvc', '--all', '--for=jsonpath={.status.phase}=Bound')
  console.log(await timed('save', first.ask('import', 'save', move, '--kubeconfig', source.kubeconfig, '--no-images')))
  console.log(`${source.verbsOf('skein-import').length} requests`)
  expect(new Set(source.verbsOf('skein-import'))).toEqual(new Set(['get', 'list']))
}, 900_000)

test('PostgreSQL is refused while it runs, and serves the same rows after an interrupted import', async () => {
  await first.up()
  await first.pack([second])
  await second.up()
  const refused = await timed('apply, objects only', first.skein(applyWords(first)))
  console.log(refused.stdout, refused.stderr)
  expect(refused.stdout).toContain('is in use by postgres')
  await asPostgres('pg_ctl stop -s -m fast')
  const [before, filesBefore] = [await digestOf(database), await digestOf(files)]

  const storage = join(first.dataDirectory, 'worker/storage')
  const killed = Bun.spawn(first.host.command([first.executable, ...applyWords(first)]), {
    env: { ...process.env, ...first.ownEnvironment },
    stdout: 'ignore',
  })
  await until('the copy has begun', async () =>
    ['.import-pvc-db/pg', 'pvc-db'].some((name) => existsSync(join(storage, name))),
  )
  killed.kill('SIGKILL')
  await killed.exited
  console.log((await timed('apply, with the database', first.skein(applyWords(first)))).stdout)
  expect(await digestOf(join(storage, 'pvc-db'))).toBe(before)
  expect(await first.kubectl(['get', 'statefulsets,deployments,jobs', '-A', '-o', 'name'])).toBe('')

  // The second node is a new machine, with a data disk.
  const disk = join(second.directory, 'disk')
  mkdirSync(disk)
  await second.ask('import', 'save-volumes', move, '--skip', 'persistentvolumeclaim/shop/db')
  renameSync(files, `${files}-away`)
  console.log(await timed('apply, last node', second.ask('import', 'apply', move, ...choices, '--volume-dir', disk)))
  await timed(
    'until the rows are served',
    untilEqual('the rows', () => query(rowsQuery), rows),
  )
  await untilEqual(
    'the node port',
    async () => (await first.host.run(['curl', '-s', '--noproxy', '*', '-m', '2', '51.10.0.2:30666'])).stdout,
    'page\n',
  )
  expect(await digestOf(join(disk, 'pvc-files'))).toBe(filesBefore)
  expect(statSync(join(disk, 'pvc-files/sparse')).blocks).toBeLessThan(100)
  expect(await second.ask('volumes', 'list')).toContain('shop/files')

  await query("insert into orders values (0, 'new'); checkpoint")
  await timed('apply, repeated', first.ask('import', 'apply', move, ...choices))
  expect(await query('select count(*) from orders')).toBe('1000001\n')
  expect([await digestOf(database), await digestOf(`${files}-away`)]).toEqual([before, filesBefore])
}, 900_000)

test('the HelmChart adopts the release, Helm upgrades it and rolls it back, and owners still own', async () => {
  const get = (...args: string[]) => first.kubectl(['-n', 'shop', 'get', ...args])
  const till = () => get('till/front', '-o', 'jsonpath={.spec.revision} {.status.phase}')
  await first.kubectl(['-n', 'kube-system', 'wait', 'helmchart/shop', '--for=condition=Ready', '--timeout=100s'], {
    timeoutMs: 120_000,
  })
  await helm(first.host, first.kubeconfig, 'upgrade', 'shop', chart, '-n', 'shop')
  expect(await till()).toBe('3 Succeeded')
  await helm(first.host, first.kubeconfig, 'rollback', 'shop', '1', '-n', 'shop')
  expect(await till()).toBe('1 Succeeded')
  expect(await get('pods', '-A', '-o', 'name')).not.toMatch(/migrate|coredns/)
  expect(await get('nodes', '-l', 'rack=old-2', '-o', 'name')).toBe('node/s2\n')
  const keyCount = async () => (await get('secrets', '-o', 'name')).split('/key-').length - 1
  expect(await keyCount()).toBe(500)
  await first.kubectl(['-n', 'shop', 'delete', 'till/front'])
  await untilEqual('the owned Secrets', keyCount, 0)
}, 900_000)
