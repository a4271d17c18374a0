import { expect, test } from 'bun:test'
import { ext4ChangeOf, ioErrorOf } from './kernel-log.ts'
import { fileSystemsOf } from './mounts.ts'
import { smartSigns } from './smart.ts'

const ata = (counts: Record<string, number>) => ({
  ata_smart_attributes: { table: Object.entries(counts).map(([name, value]) => ({ name, raw: { value } })) },
})

test.each([
  [ata({ Reallocated_Sector_Ct: 8, Raw_Read_Error_Rate: 117_000_000 }), ''],
  [
    ata({ Reallocated_Sector_Ct: 2 ** 32 + 48, Current_Pending_Sector: 3 }),
    '3 sectors cannot be read,48 sectors were reallocated',
  ],
  [{ smart_status: { passed: false } }, 'its self-assessment reports a failure'],
  [
    { nvme_smart_health_information_log: { media_errors: 0, percentage_used: 93 } },
    '93 % of its rated lifetime is used',
  ],
])('SMART %j', (report, signs) => expect(smartSigns(report).join()).toBe(signs))

test.each([
  ['3,9,5000000,-;I/O error, dev sda, sector 8 op 0x1:(WRITE) flags 0x0', 'sda'],
  ['3,9,5000000,-;blk_update_request: critical medium error, dev nvme0n1, sector 8 op 0x0:(READ)', 'nvme0n1'],
  ['3,9,5000000,-;critical target error, dev sda, sector 8 op 0x3:(DISCARD)', undefined],
  ['12,9,5000000,-;I/O error, dev sda, sector 8', undefined],
  ['6,9,5000000,-;eth0: link up', undefined],
])('the record %p', (record, disk) =>
  expect(ioErrorOf(record)).toEqual(disk === undefined ? undefined : { disk, seconds: 5 }),
)

test.each([
  ['2,9,5,-;EXT4-fs (sda): Remounting filesystem read-only', true],
  ['6,9,5,-;EXT4-fs (sda): mounted filesystem with ordered data mode. Quota mode: none.', false],
  ['6,9,5,-;EXT4-fs (sda): re-mounted. Quota mode: none.', undefined],
])('ext4 says %p', (record, isReadOnly) => expect(ext4ChangeOf(record)?.isReadOnly).toBe(isReadOnly))

test('what the kernel made read-only is told from what people did', () => {
  const mounts = [
    '21 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw,errors=remount-ro',
    '22 21 8:2 / /boot ro,relatime - ext4 /dev/sda2 ro',
    '23 21 8:3 / /srv/my\\040data rw - ext4 /dev/sda3 ro',
    '24 21 8:3 /a /again rw - ext4 /dev/sda3 ro',
    '25 21 8:4 / /new rw - ext4 /dev/sda4 rw,emergency_ro',
    '26 21 7:0 / /snap rw - squashfs /dev/loop0 ro',
  ]
  const forced = fileSystemsOf(mounts.join('\n')).filter(({ isForcedReadOnly }) => isForcedReadOnly)
  expect(forced.map(({ path }) => path)).toEqual(['/srv/my data', '/new'])
})
