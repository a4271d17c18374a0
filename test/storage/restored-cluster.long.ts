/** A cluster is restored from a snapshot that is older than the images of its `copied` volumes. */
import { afterAll, expect, test } from 'bun:test'
import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'
import { append, appendingPod } from './appending-pod.ts'
import { create, logged, sizedClaim, volumesOf } from './copied-volumes.ts'

let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test('later writes, snapshots and volumes survive the restore', async () => {
  cluster = await SiteCluster.open('restvol', { nodes: 2, perSite: 2 })
  await cluster.start()
  const [n1, n2] = cluster.servers as [Server, Server]
  await n2.writeKubeconfig()
  const volumeOf = async (pvc: string) => (await volumesOf(n1)).find(({ spec }) => spec.claim.name === pvc)!
  await n1.ask('volumes', 'definitions')
  await create(n1, sizedClaim('data', '32Mi'))
  await append('a', 'data', n1)
  const [file, key] = [join(n1.directory, 'snapshot'), join(n1.directory, 'key')]
  await n1.ask('backup', 'save', '--plain', file)
  await copyFile(join(n1.dataDirectory, 'identity/keyring.json'), key)

  await append('b', 'data', n2)
  await create(n1, sizedClaim('later', '32Mi'), {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: { name: 'later' },
    spec: { source: { persistentVolumeClaimName: 'data' } },
  })
  await append('x', 'later', n1)
  await create(n1, sizedClaim('folder', '32Mi', 'local-path'))
  await append('f', 'folder', n2)
  await until('the snapshot is taken', async () => Boolean((await volumeOf('data')).status.snapshots?.[0]?.takenAt))
  const orphan = (await volumeOf('later')).metadata!.name!

  for (const server of [n2, n1]) {
    await server.end('SIGTERM')
    await server.uninstall('--state')
  }
  await n1.ask('backup', 'restore', file, '--recovery-key-file', key, '--name', n1.name)
  await n1.up()
  await until('the epoch on disk wins', async () => (await volumeOf('data')).status.primary === n2.name)
  await n2.start(['--join', await n1.token()])
  await n2.ready()

  expect(await append('c', 'data', n1)).toBe('a b c')
  await until('status warns', async () => JSON.stringify(await n1.status()).includes('volume-snapshot-orphaned'))

  // The manifests are applied again.
  await create(n1, sizedClaim('later', '32Mi'), sizedClaim('folder', '32Mi', 'local-path'))
  const later = append('y', 'later', n1)
  await create(n1, appendingPod('g', 'folder', n2))
  const remedy = async (pattern: RegExp): Promise<string[]> => {
    const find = async () => pattern.exec(JSON.stringify(await n1.status()))?.[1]
    await until('the PVC waits', async () => (await find()) !== undefined)
    return (await find())!.split(' ')
  }
  const clone = await remedy(/back with skein (volumes clone [^,]+),/)
  expect(clone).toContain(orphan)
  await n1.ask(...clone)
  expect(await later).toBe('x y')
  const manifest = await n1.ask(...(await remedy(/back with skein (volumes manifest [^|]+) \|/)))
  await expect(n1.kubectl(['create', '-f', '-'], { stdin: manifest })).rejects.toThrow('already exists')
  expect((await logged(n2, 'g', /names: (.*)/))[1]).toBe('f g')
}, 1_200_000)
