/** The real Helm against the real history: a PVC that an upgrade renames is reported, and waits after a rollback. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { recreatedClaimGuard } from '../../agent/feature/data/history/recreated/admission.ts'
import { emptyStartRisks } from '../../agent/feature/data/history/recreated/empty-start.ts'
import { openClients, requireClients } from '../../agent/payload/client-programs.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../api/schema/generated/resources.ts'
import { output } from '../lab/command.ts'
import { until } from '../lab/until.ts'
import { startHistoryCluster } from './history-cluster.ts'

const t = await startHistoryCluster()
afterAll(() => t.stop())

test("a rollback's PVC waits for the data that the upgrade has deleted", async () => {
  const sources = { store: t.store, registry: t.api.registry }
  t.api.registry.admission.add(recreatedClaimGuard(sources))
  const programs = await openClients(requireClients(), [join(t.directory, 'programs')])
  const env = { HOME: t.directory, KUBECONFIG: await t.kubeconfig('admin', ['system:masters']) }
  const helm = (...args: string[]) => output([join(programs, 'helm'), ...args], { env, timeoutMs: 100_000 })
  const chart = join(t.directory, 'chart')
  const [accessModes, size] = [['ReadWriteOnce'], { storage: '1Gi' }]
  const spec = { storageClassName: '', accessModes, resources: { requests: size } }
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: '{{ .Values.pvc }}' }, spec }
  mkdirSync(join(chart, 'templates'), { recursive: true })
  writeFileSync(join(chart, 'Chart.yaml'), JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0' }))
  writeFileSync(join(chart, 'templates/pvc.yaml'), JSON.stringify(claim))

  const client = t.api.client('system:masters')
  const claims = client.resource(persistentvolumeclaims, 'default')
  const data = async () => (await claims.list()).items.find(({ metadata }) => metadata!.name === 'data')
  const isBound = async () => (await data())?.status?.phase === 'Bound'
  await client.resource(persistentvolumes).create({
    metadata: { name: 'orders' },
    spec: { accessModes, capacity: size, hostPath: { path: '/orders' }, persistentVolumeReclaimPolicy: 'Retain' },
  })
  await helm('install', 'shop', chart, '--set', 'pvc=data')
  await until('the PVC is bound', isBound)
  await helm('upgrade', 'shop', chart, '--set', 'pvc=renamed')
  await until('the PVC is gone', async () => !(await data()))
  const [risk] = await emptyStartRisks(sources)
  expect(risk?.line).toContain('deleted the PVC default/data')

  await helm('rollback', 'shop')
  const revision = (await data())!.metadata!.annotations!['skein.local/awaits-undo']!
  expect(risk!.line).toContain(`skein undo ${revision}`)
  await t.told('undo', revision, '--yes')
  await until('the PVC has its volume', isBound)
  expect((await data())!.spec!.volumeName).toBe('orders')
}, 120_000)
