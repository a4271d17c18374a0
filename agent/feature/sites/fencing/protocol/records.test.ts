/** A server of commit cf8d7a57 wrote the fixture, after n2 had taken over from n3. site-workloads-1.json has the other kinds. */
import { expect, test } from 'bun:test'
import { type ReplicatedVolume, volumeRecordPrefix } from '../../../../../api/object/volume-kind.ts'
import stored from '../../../../../test/fixtures/site-failover-1.json'
import { fencedPrecondition, fencePrefix } from '../../../../control/object/fencing.ts'
import { withOwnRecord } from '../../../../control/volume-state/copies.ts'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { Fencer } from './fencer.ts'
import { isReplaced } from './records.ts'

const logs = new MemorySiteLogs('shop', 'other')
await logs.of('shop')!.commit(stored.map((record) => ({ ...record, version: 0 })))

test('a volume record of the first format names the primary', () => {
  const { key, value } = stored.find((record) => record.key.startsWith(volumeRecordPrefix))!
  const name = key.slice(volumeRecordPrefix.length)
  const outdated = { metadata: { name, uid: value.uid }, status: { epoch: 1, primary: 'n3' } } as ReplicatedVolume
  expect(withOwnRecord(outdated, logs).status).toMatchObject({ epoch: 4, primary: 'n2', copies: ['n3'] })
  const pod = { uid: 'first', name: 'retail/db', freezer: '', isOrdinal: false, volumes: [name] }
  expect(['n2', 'n3'].filter((node) => isReplaced(pod, node, logs.records))).toEqual(['n3'])
})

test('fences and guards of the first format still apply', () => {
  expect(['n2', 'n3'].filter((node) => fencedPrecondition(logs.records.list(fencePrefix), node))).toEqual(['n3'])
  expect(new Fencer('n3').changes(logs.own, () => ({ fromMs: 0, toMs: 0 }), 0)).toMatchObject([{ key: 'fences/n2' }])
})
