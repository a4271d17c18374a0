import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { claim } from '../../../../../test/lab/script-pod.ts'
import { volumeFor as folderFor } from '../../../../worker/volume/local-path/provisioner.ts'
import { volumeFor } from '../control/objects.ts'
import { converted, defaultSize, lastStep } from './decisions.ts'

const owner = { ...claim('data'), metadata: { namespace: 'shop', name: 'data', uid: '1' } }
const volume = volumeFor(owner, { provisioner: '' }, 'pvc-1', 's1')
const folder = { ...folderFor(owner, 's1', '/storage/pvc-1', 'Retain'), status: { phase: 'Bound' } }

test.each<[string, Partial<VolumeState>, PersistentVolume | undefined, string]>([
  ['the copy is not recorded yet', { populated: false }, folder, 'wait'],
  ['the copy is recorded', {}, folder, 'replace'],
  ['the agent died after replacing the PV', {}, converted(folder, volume), 'trash'],
  ['a cancellation overtook the copy', { purged: true }, folder, 'release'],
  ['the PVC was deleted', {}, { ...folder, status: { phase: 'Released' } }, 'cancel'],
  ['the PV is gone', {}, undefined, 'release'],
])('the last step when %s', (_, state, bound, step) => {
  expect<string>(lastStep({ ...volume, status: { ...volume.status, populated: true, ...state } }, bound)).toBe(step)
})

test('the converted PV keeps its PVC and its reclaim policy, and is free to move', () => {
  const { spec } = converted(folder, volume)
  expect(spec).toMatchObject({
    claimRef: { uid: '1' },
    persistentVolumeReclaimPolicy: 'Retain',
    capacity: { storage: '1Gi' },
  })
  expect([spec?.local, spec?.nodeAffinity]).toEqual([undefined, undefined])
})

test.each([
  ['half is used', 5, [100, 100], 10],
  ['more than half is used', 8, [100, 100, 1], 16],
  ['the data has outgrown the PVC', 30, [100, 100], 60],
  ['a larger copy would not fit on another node', 8, [100, 15], 10],
  ['neither the data nor a larger copy fits', 30, [100, 15], 60],
])('the default size for a PVC of 10Gi when %s', (_, used, free, size) => {
  const bytes = (gibibytes: number) => gibibytes * 2 ** 30
  expect(defaultSize(bytes(10), bytes(used), free.map(bytes))).toBe(bytes(size))
})
