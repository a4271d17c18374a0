import { expect, test } from 'bun:test'
import type { Client } from '../../../../../api/client/client.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { type LocalVolume, lastBackupIdAnnotation } from '../shared/volume.ts'
import { Records } from './records.ts'

const inEpoch = (epoch: number) =>
  ({ name: 'pv', node: 'a', object: { metadata: { uid: 'u' } }, replicated: { epoch } }) as LocalVolume

test.each([
  ['nothing has changed', 1, {}],
  ['the cluster has another primary', 0, { epoch: 2 }],
  ['the site has another primary', 0, { siteEpoch: 2 }],
  ['the PV records a later backup', 0, { recorded: '6/bb' }],
  ['the PV was created again', 0, { uid: 'other' }],
])('if %s when quorum returns, %d records are written', async (_, expected, change) => {
  const { epoch, siteEpoch, recorded, uid } = { epoch: 1, siteEpoch: 1, recorded: '4/cc', uid: 'u', ...change }
  const stored = { metadata: { uid, annotations: { [lastBackupIdAnnotation]: recorded } }, status: { epoch } }
  let [hasQuorum, written] = [false, 0]
  const api = { get: async () => (hasQuorum ? stored : Promise.reject(new Error('no quorum'))), patch: () => written++ }
  const records = new Records({ resource: () => api } as unknown as Client, () => {})
  const flush = () => records.flush(() => [inEpoch(siteEpoch)])
  records.defer(inEpoch(1), { [lastBackupIdAnnotation]: '5/aa' })
  expect(await failureOf(flush())).toMatchObject({ message: 'no quorum' })
  expect([1, 2].map((one) => records.applyTo(inEpoch(one)).lastBackup?.uid)).toEqual(['aa', undefined])
  hasQuorum = true
  await flush()
  expect([written, records.applyTo(inEpoch(1)).isUnrecorded]).toEqual([expected, undefined])
})
