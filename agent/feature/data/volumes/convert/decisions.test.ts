import { expect, test } from 'bun:test'
import type { VolumeConversion, VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { claim } from '../../../../../test/lab/script-pod.ts'
import { volumeFor as folderFor } from '../../../../worker/volume/local-path/provisioner.ts'
import { volumeFor } from '../control/objects.ts'
import { conversionRefusal } from '../decision/conversion-fence.ts'
import { mountRefusal } from '../holder/decisions.ts'
import { checkFit, converted, defaultSize, lastStep, withStage } from './decisions.ts'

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

const mebibytes = (count: number) => count * 2 ** 20

test.each([
  ['half is used', 1000, 500, 10, 1000],
  ['more than half is used', 1000, 800, 10, 1600],
  ['the files need more inodes', 1000, 400, 90_000, 3125],
  ['a small volume has enough inodes', 256, 100, 25_000, 256],
])('the default size of a folder when %s', (_, requested, used, files, size) => {
  expect(defaultSize(mebibytes(requested), { bytes: mebibytes(used), files })).toBe(mebibytes(size))
})

test('data that ext4 cannot hold is refused with a size that can', () => {
  checkFit({ bytes: mebibytes(900), files: 50_000 }, mebibytes(1000))
  expect(() => checkFit({ bytes: mebibytes(940), files: 1 }, mebibytes(1000))).toThrow('add --size 1880Mi')
  expect(() => checkFit({ bytes: mebibytes(240), files: 60_000 }, mebibytes(1000))).toThrow('add --size 2084Mi')
})

const { claim: reference } = volume.spec
const at = (stage: VolumeConversion['stage']): VolumeConversion => ({ to: 'new', stage, epoch: 1, claimUid: '1' })

test.each<[string, Partial<VolumeState>, boolean, boolean]>([
  ['the pods have stopped', { conversion: at('stopped') }, true, true],
  ['the pods are still stopping', { conversion: at('stopping') }, true, false],
  ['a handover has begun', { conversion: at('stopped'), handover: { to: 's2' } }, true, false],
  ['it has failed over', { conversion: at('stopped'), epoch: 2 }, false, false],
  ['the fence was removed', {}, false, false],
  ['it has failed over after the end', { conversion: at('done'), epoch: 2 }, true, false],
  ['another PVC has got it from the trash', { conversion: { ...at('done'), claimUid: '0' } }, false, false],
])("a btrfs volume's fence, and whether its conversion may end, when %s", (_, change, isFenced, mayEnd) => {
  const state = { ...volume.status, ...change }
  expect([conversionRefusal(state, reference), withStage(state, at('done'))].map(Boolean)).toEqual([isFenced, mayEnd])
})

test('a restored cluster starts no pod on a converted btrfs volume', () => {
  const disk = { epoch: 1, primaryEpoch: 1, claim: reference, notes: { conversion: at('done') } }
  expect(mountRefusal({ ...volume.status, populated: true }, 's1', disk)).toContain('its newer data is in new')
})
