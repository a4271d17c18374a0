/** The safeguards and re-created PVCs beside a node whose release has neither. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../lab/failure.ts'
import { builtExecutable } from '../lab/lab.ts'
import { commitExecutable } from '../lab/other-release.ts'
import { claim, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'
import { append, appendingPod } from './appending-pod.ts'
import { create, logged } from './copied-volumes.ts'

const lastWithoutSafeguards = '9c356873'
let cluster: SiteCluster
/** The leader, whose controllers are those of the older release. */
let older: Server
let newer: Server

beforeAll(async () => {
  const executable = await commitExecutable(lastWithoutSafeguards)
  cluster = await SiteCluster.open('mixsafe', { nodes: 2, perSite: 2, executable })
  await cluster.start()
  older = cluster.servers[0]!
  newer = cluster.servers[1]!
  await newer.end('SIGKILL')
  await rm(newer.executable)
  await copyFile(builtExecutable, newer.executable)
  await newer.start()
  await newer.ready()
  await newer.writeKubeconfig()
}, 1_800_000)

afterAll(async () => {
  await cluster?.close()
}, 300_000)

const health = async () => (await newer.skein(['health', '--all', '--data-dir', newer.dataDirectory])).stdout

async function addTenant(name: string): Promise<void> {
  await newer.kubectl(['create', 'namespace', name])
  await newer.ask('user', 'add', name, '--role', 'edit', '-n', name, '--out', join(newer.directory, name))
}

test('an upgraded cluster shows a risk, and with the safeguards both releases restrict a new user', async () => {
  await addTenant('early')
  expect(await health()).toContain('tenant-is-root')
  await older.kubectl(['-n', 'kube-system', 'create', 'configmap', 'skein-safeguards', '--from-literal=enabled=true'])
  await addTenant('late')
  const pod = scriptPod('root', 'true', { mounts: [] })
  pod.spec!.containers[0]!.securityContext = { privileged: true }
  for (const server of [older, newer]) {
    const createIn = (name: string) =>
      server.kubectl(['-n', name, '--as', name, 'create', '--dry-run=server', '-f', '-'], { stdin: manifest(pod) })
    await createIn('early')
    expect(await messageOf(createIn('late'))).toContain('violates PodSecurity')
  }
}, 600_000)

test('the older controllers leave a re-created PVC waiting, and undo returns its data from the older node', async () => {
  const flux = ['--as', 'system:serviceaccount:flux-system:kustomize-controller', '--as-group', 'system:masters']
  const data = claim('data', { storageClassName: 'local-path' }) as { metadata: object }
  const stdin = manifest({
    ...data,
    metadata: { name: 'data', labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } },
  })
  const apply = () => newer.kubectl([...flux, 'create', '--validate=false', '-f', '-'], { stdin })
  await apply()
  expect(await append('a', 'data', older)).toBe('a')
  await newer.kubectl([...flux, 'delete', 'pvc', 'data'])
  await until(
    'the volume is in the trash',
    async () => (await older.kubectl(['get', 'pv', '-o', 'name'])).trim() === '',
  )
  await apply()
  await create(older, appendingPod('b', 'data', older))
  await until('health names the undo', async () => (await health()).includes('pvc-awaits-undo'))
  expect(await older.kubectl(['get', 'pvc', 'data'])).toContain('Pending')
  await newer.ask('undo', /skein undo (\d+)/.exec(await health())![1]!, '--yes')
  expect((await logged(older, 'b', /names: (.*)/))[1]).toBe('a b')
}, 600_000)
