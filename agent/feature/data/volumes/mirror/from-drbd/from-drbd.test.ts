/** The records are those of release 0.6.0. Each device has its line of /proc/drbd and the start of its metadata, from DRBD 8.4.11. */
import { expect, test } from 'bun:test'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ReplicatedVolume, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { ImageRecord } from '../../image/image.ts'
import { mayStay, mustFence } from './decisions.ts'
import { type DrbdStatus, parseDevices } from './device.ts'
import { volumeRollbackObstacle } from './rollback.ts'
import { type DrbdNote, drbdNoteOf, imageStateOf } from './stored-state.ts'
import recorded from './test/recorded.json'

type Device = keyof typeof recorded.devices

const records = recorded.records as Record<'primary' | 'standby', ImageRecord>
const current: VolumeState = {
  epoch: 1,
  primary: 'n3',
  copies: [],
  capacityBytes: 1,
  mirror: { peer: 'n2', state: 'current', fencings: 0 },
}
const outdated: VolumeState = { ...current, mirror: { peer: 'n2', state: 'outdated', fencings: 1 } }

const statusOf = (device: Device): DrbdStatus => [...parseDevices(recorded.devices[device].line).values()][0]!

/** The flags that the new header gets. */
function flagsOf(device: Device, change: DrbdNote = {}, header: string = recorded.devices[device].header): string {
  const record = records[/^(\w+ )?primary/.test(device) ? 'primary' : 'standby']
  const notes = { mirror: { ...drbdNoteOf(record), ...change } }
  const state = imageStateOf({ ...record, notes }, Buffer.from(header, 'hex'))
  return Object.entries(state)
    .flatMap(([flag, isSet]) => (isSet ? flag : []))
    .join(' ')
}

test.each<[Device, DrbdNote, string]>([
  ['primary in sync', {}, 'isConsistent'],
  ['standby in sync', {}, 'isConsistent'],
  ['standby in sync', { ticket: 'a' }, 'isConsistent isOutdated'],
  ['standby without its primary', {}, 'isConsistent'],
  ['standby that has left', {}, 'isConsistent isOutdated'],
  ['inconsistent standby', {}, 'isOutdated'],
  ['frozen primary', {}, 'isConsistent'],
  ['frozen primary', { aloneEpoch: 1 }, 'isConsistent isAlone'],
  ['aborted primary', {}, 'isConsistent'],
  ['primary whose standby has left', {}, 'isConsistent isAlone'],
])('the image of a %s with %j becomes "%s"', (device, note, flags) => {
  expect(flagsOf(device, note)).toBe(flags)
})

test('an image with damaged metadata is not consistent', () => {
  for (const header of ['', 'ff'.repeat(64)]) expect(flagsOf('standby in sync', {}, header)).toBe('isOutdated')
})

test('a primary fences when it is frozen, or continues without a current standby', () => {
  const fencing = (state: VolumeState): Device[] =>
    (Object.keys(recorded.devices) as Device[])
      .filter((device) => recorded.devices[device].line && mustFence(state, statusOf(device)))
      .sort()
  expect(fencing(current)).toEqual(['frozen primary', 'primary whose standby has left'])
  expect(fencing(outdated)).toEqual(['frozen primary'])
  expect(fencing({ ...current, handover: { to: 'n2', flushed: true } })).toEqual([])
})

test('a device stays only while its role, its size and a current mirror stay', () => {
  const stays = (device: Device, role: 'primary' | 'mirror', status = current, note: DrbdNote = {}): boolean =>
    mayStay({ spec: { sizeBytes: 1 }, status } as ReplicatedVolume, role, statusOf(device), note)
  expect([stays('primary in sync', 'primary'), stays('standby without its primary', 'mirror')]).toEqual([true, true])
  expect([
    stays('standby in sync', 'primary'),
    stays('primary in sync', 'mirror'),
    stays('standby in sync', 'mirror', outdated),
    stays('standby in sync', 'mirror', current, { ticket: 'a' }),
    stays('inconsistent standby', 'mirror'),
    stays('aborted primary', 'primary'),
    stays('primary in sync', 'primary', { ...current, capacityBytes: 0 }),
    stays('primary in sync', 'primary', { ...current, promotion: { from: 'n2' } }),
  ]).not.toContain(true)
})

test('only an image of the mirror process prevents a rollback', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'skein-from-drbd-'))
  const file = join(directory.path, 'pvc.1/record.json')
  await Bun.write(file, JSON.stringify(records.primary))
  expect(await volumeRollbackObstacle(directory.path)).toBeUndefined()
  await Bun.write(file, JSON.stringify({ ...records.primary, format: 2 }))
  expect(await volumeRollbackObstacle(directory.path)).toEndWith('or mirrors of retail/data-db-0')
})
