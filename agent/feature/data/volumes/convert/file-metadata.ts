/** The file operations that Bun lacks. Paths are bytes, because file names need not be UTF-8. No call follows a final link. */
import { dlopen, FFIType, read } from 'bun:ffi'
import type { BigIntStats } from 'node:fs'
import { chmod, lchown } from 'node:fs/promises'
import { getSystemErrorName } from 'node:util'

const { symbols: libc } = dlopen('libc.so.6', {
  llistxattr: { args: ['ptr', 'ptr', 'u64'], returns: FFIType.i64_fast },
  lgetxattr: { args: ['ptr', 'ptr', 'ptr', 'u64'], returns: FFIType.i64_fast },
  lsetxattr: { args: ['ptr', 'ptr', 'ptr', 'u64', 'i32'], returns: 'i32' },
  lremovexattr: { args: ['ptr', 'ptr'], returns: 'i32' },
  utimensat: { args: ['i32', 'ptr', 'ptr', 'i32'], returns: 'i32' },
  lseek: { args: ['i32', 'i64', 'i32'], returns: FFIType.i64_fast },
  syscall: { args: ['i64', 'i64', 'ptr', 'u64', 'u64'], returns: FFIType.i64_fast },
  __errno_location: { returns: 'ptr' },
})

const [atCwd, noFollow, seekData] = [-100, 0x100, 3]
/** glibc exports `mknodat` only from 2.33 on. */
const mknodat = process.arch === 'arm64' ? 33 : 259
/** Linux's limit for a value, and for the list of names. */
const scratch = Buffer.alloc(65536)
const errno = libc.__errno_location()!
const lastError = (): string => getSystemErrorName(-read.i32(errno))
const terminated = (bytes: Buffer): Buffer => Buffer.concat([bytes], bytes.length + 1)
const attributeName = (name: string): Buffer => Buffer.from(`${name}\0`, 'latin1')

export const below = (directory: Buffer, name: Uint8Array): Buffer => Buffer.concat([directory, Buffer.from('/'), name])

function checked(result: number | bigint, call: string, path: Buffer): number {
  if (result >= 0) return Number(result)
  const code = lastError()
  throw Object.assign(new Error(`${code}: ${call} ${JSON.stringify(path.toString())}`), { code })
}

/** Includes ACLs and capabilities. Leaves out Skein's own label of a folder, unless asked for it. */
export function readAttributes(path: Buffer, withLabel = false): Map<string, Buffer> {
  const file = terminated(path)
  const listed = libc.llistxattr(file, scratch, scratch.length)
  if (listed < 0 && lastError() === 'ENOTSUP') return new Map()
  const names = scratch.toString('latin1', 0, checked(listed, 'listxattr', path)).split('\0')
  const attributes = new Map<string, Buffer>()
  for (const name of names.filter((one) => one !== '' && (withLabel || !one.startsWith('trusted.skein.')))) {
    const length = checked(libc.lgetxattr(file, attributeName(name), scratch, scratch.length), 'getxattr', path)
    attributes.set(name, Buffer.from(scratch.subarray(0, length)))
  }
  return attributes
}

export function writeAttributes(path: Buffer, attributes: ReadonlyMap<string, Buffer>): void {
  const file = terminated(path)
  for (const name of readAttributes(path).keys()) {
    // SELinux labels every file, and refuses the removal.
    if (attributes.has(name) || name === 'security.selinux') continue
    checked(libc.lremovexattr(file, attributeName(name)), 'removexattr', path)
  }
  for (const [name, value] of attributes)
    checked(libc.lsetxattr(file, attributeName(name), terminated(value), value.length, 0), 'setxattr', path)
}

/** The owner comes first, because changing it clears setuid bits and capabilities. */
export async function writeMetadata(
  path: Buffer,
  stats: BigIntStats,
  attributes: ReadonlyMap<string, Buffer>,
): Promise<void> {
  await lchown(path, Number(stats.uid), Number(stats.gid))
  writeAttributes(path, attributes)
  if (!stats.isSymbolicLink()) await chmod(path, Number(stats.mode) & 0o7777)
  const second = 10n ** 9n
  const times = [stats.atimeNs, stats.mtimeNs].flatMap((ns) => {
    const fraction = ((ns % second) + second) % second
    return [(ns - fraction) / second, fraction]
  })
  checked(libc.utimensat(atCwd, terminated(path), new BigInt64Array(times), noFollow), 'utimensat', path)
}

/** Creates a FIFO, a socket or a device file. */
export function createSpecialFile(path: Buffer, { mode, rdev }: BigIntStats): void {
  checked(libc.syscall(mknodat, atCwd, terminated(path), mode, rdev), 'mknod', path)
}

/** The first offset from `offset` on that may not be in a hole, or infinity. */
export function nextData(descriptor: number, offset: number): number {
  const found = Number(libc.lseek(descriptor, offset, seekData))
  if (found >= 0) return found
  return lastError() === 'ENXIO' ? Number.POSITIVE_INFINITY : offset
}
