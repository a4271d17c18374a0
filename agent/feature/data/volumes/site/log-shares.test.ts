import { expect, test } from 'bun:test'
import { randomUUID } from 'node:crypto'
import { type ReplicatedVolume, siteOwnerAnnotation } from '../../../../../api/object/volume-kind.ts'
import { Records } from '../../../../../mesh/site-log/records.ts'
import { recordKeyOf } from '../../../../control/volume-state/ownership.ts'
import { LogShares } from './log-shares.ts'

const node = 'n'.repeat(63)

function volumeWithSnapshots(namespace: string): ReplicatedVolume {
  const snapshots = Array.from({ length: 32 }, () => ({
    name: `user-${randomUUID()}`,
    node,
    takenAt: '2027-01-01T00:00:00Z',
    sizeBytes: 2 ** 40,
  }))
  const annotations = { [siteOwnerAnnotation]: '{"site":"shop","generation":1,"version":1}' }
  return {
    metadata: { name: `pvc-${randomUUID()}`, uid: randomUUID(), annotations },
    spec: { claim: { namespace } },
    status: { primary: node, epoch: 1, snapshots },
  } as unknown as ReplicatedVolume
}

test("a namespace is refused before the site's log is full, and another namespace's volume still fits", () => {
  const [shares, records] = [new LogShares('shop', []), new Records()]
  const enter = (volume: ReplicatedVolume): string | undefined => {
    const value = { uid: volume.metadata!.uid, status: volume.status }
    return shares.admit(volume) ?? records.apply([{ key: recordKeyOf(volume), version: 0, value }], 1)?.message
  }
  let refusal: string | undefined
  while (!refusal) refusal = enter(volumeWithSnapshots('noisy'))
  expect(refusal).toContain('the namespace noisy has used its share')
  expect(enter(volumeWithSnapshots('quiet'))).toBeUndefined()
})
