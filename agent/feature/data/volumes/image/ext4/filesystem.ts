/** The programs that create, check, freeze and grow an ext4, and what Skein reads of its superblock. */
import { readFileSync } from 'node:fs'
import { tryProgram } from '../../../../../../mesh/program/program.ts'

export const blockBytes = 4096
/** With access times, reading would change the volume. Inode tables that are zeroed in the background would take space. */
export const mountOptions = 'noatime,nosuid,nodev,discard,noinit_itable,errors=remount-ro'

/** Fixed, so that every supported kernel can mount what any other has written. `meta_bg` lets it grow without limit. */
const features =
  'none,has_journal,extent,huge_file,flex_bg,meta_bg,metadata_csum,64bit,dir_nlink,extra_isize,sparse_super,large_file,filetype,dir_index,ext_attr'

/** For a device that reads as zeros. No blocks are reserved for root, and the inodes are as on a partition of that size. */
export function mkfsOptions(imageBytes: number): string[] {
  const mebibytes = imageBytes / 2 ** 20
  const journalMebibytes = Math.min(128, Math.max(4, Math.floor(mebibytes / 32)))
  const sizes = `-b ${blockBytes} -I 256 -i ${mebibytes < 512 ? 4096 : 16384} -m 0 -J size=${journalMebibytes}`
  return ['-q', '-F', '-O', features, ...sizes.split(' '), '-E', 'nodiscard,assume_storage_prezeroed=1']
}

/** The kernel grows a mounted ext4 only for a process that has CAP_SYS_RESOURCE. */
export function canGrowOnline(): boolean {
  const [, capabilities = '0'] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? []
  return ((BigInt(`0x${capabilities}`) >> 24n) & 1n) === 1n
}

export interface Superblock {
  sizeBytes: number
  hasErrors: boolean
  /** The journal's blocks, beginning with its own superblock. Empty if they are too scattered to be listed here. */
  journal: { first: number; count: number }[]
}

/** Takes the first block of an image. Undefined if it has no ext4. The offsets are those of the kernel's `ext4_super_block`. */
export function parseSuperblock(block: Buffer): Superblock | undefined {
  const bytes = block.subarray(1024)
  if (bytes.readUInt16LE(0x38) !== 0xef53) return undefined
  const extents = bytes.subarray(0x10c)
  const length = extents.readUInt16LE(6) === 0 ? Math.min(4, extents.readUInt16LE(2)) : 0
  return {
    sizeBytes: (bytes.readUInt32LE(4) + bytes.readUInt32LE(0x150) * 2 ** 32) * blockBytes,
    hasErrors: (bytes.readUInt16LE(0x3a) & 2) !== 0,
    journal: Array.from({ length }, (_, index) => extents.subarray(12 * (index + 1))).map((extent) => ({
      first: extent.readUInt32LE(8) + extent.readUInt16LE(6) * 2 ** 32,
      count: extent.readUInt16LE(4),
    })),
  }
}

/** Takes the journal's first block. Otherwise the journal may have changes that no other block shows yet. */
export const isJournalEmpty = (block: Buffer): boolean => block.readUInt32BE(0x1c) === 0

/**
 * A shell of its own thaws the filesystem, whatever happens to the agent. It works in the mounted directory, because a path would lead to
 * the host's filesystem after an unmount. The sync keeps the freeze short.
 */
const freezeScript = `trap '' HUP INT PIPE TERM
cd "$0" || exit
[ "$(stat -c %d .)" != "$(stat -c %d "$(dirname "$0")")" ] || { echo 'it is not mounted' >&2; exit 1; }
sync -f . && fsfreeze --freeze . || exit
"$@"; status=$?
fsfreeze --unfreeze . && exit $status`

/** Runs a command while the filesystem is complete on its device, with an empty journal. */
export async function runWhileFrozen(mountPoint: string, command: string[]): Promise<void> {
  const { exitCode, stderr } = await tryProgram(['sh', '-c', freezeScript, mountPoint, ...command], {
    timeoutMs: Infinity,
  })
  if (exitCode !== 0) throw new Error(`the volume could not be frozen for a snapshot: ${stderr.trim()}`)
}
