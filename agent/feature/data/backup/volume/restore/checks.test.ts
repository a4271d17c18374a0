import { expect, test } from 'bun:test'
import type { Client } from '../../../../../../api/client/client.ts'
import { pods } from '../../../../../../api/schema/generated/resources.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import type { LocatedBackup } from '../model/backup.ts'
import { assertSameTenant, assertUnused } from './checks.ts'

test('a re-created namespace is recognized by its UID, whatever the clocks said', async () => {
  const metadata = { uid: 'present', creationTimestamp: '2030-01-15T00:00:00Z' }
  const client = { resource: () => ({ get: async () => ({ metadata }) }) } as unknown as Client
  const check = (namespaceUid: string, time: string) => {
    const backup = { repository: 'shop/data/pvc-1', origin: { namespaceUid }, time } as LocatedBackup
    return assertSameTenant({ client, volumes: () => [] }, backup)
  }
  await expect(check('former', '2030-01-31')).rejects.toThrow('--allow-recreated-namespace')
  await check('present', '2030-01-01')
})

const terminating = { deletionTimestamp: '2030-01-01T00:00:00Z' }
const ownedBy = (kind: string) => ({ ownerReferences: [{ apiVersion: 'apps/v1', kind, name: 'db', controller: true }] })

test.each<[string, object, number, boolean, string]>([
  ['waits for a pod that is being deleted', terminating, 1, true, 'unused'],
  ['waits for the pod of a StatefulSet without replicas', ownedBy('StatefulSet'), 0, true, 'unused'],
  ['waits for the pod of a ReplicaSet without replicas', ownedBy('ReplicaSet'), 0, true, 'unused'],
  ['does not wait for a pod that stays', ownedBy('StatefulSet'), 1, true, 'the pod db-0 uses this PVC'],
  ['gives up on a pod that does not stop', terminating, 0, false, 'the pod db-0 uses this PVC and is still stopping'],
])('a replacement %s', async (_, metadata, replicas, stops, expected) => {
  const spec = { volumes: [{ persistentVolumeClaim: { claimName: 'data' } }] }
  const items = [{ metadata: { name: 'db-0', ...metadata }, spec }]
  const resource = (ref: unknown) => ({
    list: async () => ({ items: ref === pods ? [...items] : [], metadata: { resourceVersion: '1' } }),
    getScale: async () => ({ spec: replicas ? { replicas } : {} }),
    async *watch({ signal }: { signal: AbortSignal }) {
      if (stops) yield { type: 'DELETED', object: items.pop() }
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    },
  })
  const volume = { name: 'pv', namespace: 'shop', claimName: 'data', object: {} } as LocalVolume
  const wait = { signal: new AbortController().signal, timeoutMs: stops ? 60_000 : 20 }
  const result = assertUnused({ resource } as unknown as Client, volume, wait)
  expect(await result.then(() => 'unused', String)).toContain(expected)
})
