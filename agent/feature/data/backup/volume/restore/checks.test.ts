import { expect, test } from 'bun:test'
import type { Client } from '../../../../../../api/client/client.ts'
import type { LocatedBackup } from '../model/backup.ts'
import { assertSameTenant } from './checks.ts'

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
