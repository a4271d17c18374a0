/** Parses what DRBD 8.4 says of a device. */
import type { Generations, MirrorDevice } from './decisions.ts'

export interface DeviceStatus extends MirrorDevice {
  resyncPercent?: number
  /** The disk has failed or is being detached, and DRBD can still write its metadata. */
  isDetaching?: true
}

const disks: Record<string, MirrorDevice['disk']> = {
  UpToDate: 'consistent',
  Consistent: 'consistent',
  Outdated: 'outdated',
  Inconsistent: 'inconsistent',
}

function linkOf(connection: string, areUpToDate: boolean): MirrorDevice['link'] {
  if (connection === 'StandAlone') return 'down'
  if (connection === 'Connected' || connection.startsWith('Verify')) return areUpToDate ? 'in-sync' : 'degraded'
  return /Sync|BitMap/.test(connection) ? 'resyncing' : 'waiting'
}

/** From the text of /proc/drbd. Undefined if the device is not configured. */
export function parseStatus(text: string, minor: number): DeviceStatus | undefined {
  const section = text.split(/\n ?(?=\d{1,7}: cs:)/).find((part) => part.startsWith(`${minor}: `))
  if (section === undefined || section.includes('cs:Unconfigured')) return undefined
  const fields = /^\d+: cs:(\w+) ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) . ([rs])/.exec(section)
  if (!fields) throw new Error(`/proc/drbd has an unknown format: ${section.split('\n')[0]}`)
  const [, connection = '', role, peerRole, disk = '', peerDisk, io] = fields
  const link = linkOf(connection, disk === 'UpToDate' && peerDisk === 'UpToDate')
  return {
    isPrimary: role === 'Primary',
    disk: disks[disk] ?? 'failed',
    link,
    isPeerPrimary: peerRole === 'Primary',
    isPeerBehind: peerDisk === 'Outdated' || peerDisk === 'Inconsistent',
    isFrozen: io === 's',
    ...(disk === 'Failed' && { isDetaching: true }),
    ...(link === 'resyncing' && { resyncPercent: Number(/sync'ed: {0,3}(\d{1,3})/.exec(section)?.[1] ?? 0) }),
  }
}

/** From the output of `get-gi`. The lowest bit of each identifier is the node's role, and zero means none. */
export function parseGenerations(text: string): Generations {
  if (!/^([0-9A-F]{16}:){4}/.test(text)) throw new Error(`DRBD's generations cannot be read: ${text.trim()}`)
  const [current = '', ...earlier] = text.split(':', 4).map((hex) => (BigInt(`0x${hex}`) & ~1n).toString(16))
  return { current, earlier: earlier.filter((one) => one !== '0') }
}
