import { dlopen, FFIType, type Pointer, ptr, read } from 'bun:ffi'
import { closeSync, constants, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { getSystemErrorMap } from 'node:util'

/** mount(2) and related system calls through bun:ffi: 0.1 ms per call, while spawning mount(8) takes 2 ms. */

const libc = dlopen('libc.so.6', {
  mount: {
    args: [FFIType.cstring, FFIType.cstring, FFIType.cstring, FFIType.u64, FFIType.cstring],
    returns: FFIType.i32,
  },
  umount2: { args: [FFIType.cstring, FFIType.i32], returns: FFIType.i32 },
  syscall: { args: Array.from({ length: 6 }, () => FFIType.i64), returns: FFIType.i64 },
  mkfifo: { args: [FFIType.cstring, FFIType.u32], returns: FFIType.i32 },
  poll: { args: [FFIType.ptr, FFIType.u64, FFIType.i32], returns: FFIType.i32 },
  __errno_location: { args: [], returns: FFIType.ptr },
}).symbols

export const mountFlags = {
  readOnly: 1,
  noSuid: 2,
  noDev: 4,
  noExec: 8,
  remount: 32,
  bind: 4096,
  recursive: 16384,
  private: 1 << 18,
  shared: 1 << 20,
} as const

/** libc's O_PATH: the descriptor refers to a location, and opening it neither reads nor blocks. */
export const oPath = 0o10000000

/** A failed system call; `code` is the errno's name, e.g. `ENOENT`. */
export class SystemError extends Error {
  override readonly name = 'SystemError'
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message)
  }
}

function text(value: string) {
  return ptr(Buffer.from(`${value}\0`))
}

function check(result: number | bigint, what: string): void {
  if (result >= 0) return
  const errno = read.i32(libc.__errno_location() as Pointer, 0)
  const [code, reason] = getSystemErrorMap().get(-errno) ?? [`E${errno}`, `error ${errno}`]
  throw new SystemError(code, `${what}: ${reason}`)
}

export function mount(source: string, target: string, type: string, flags: number, data = ''): void {
  check(libc.mount(text(source), text(target), text(type), flags, text(data)), `cannot mount ${type} at ${target}`)
}

/** Numbers of system calls without a libc wrapper; the same on all architectures. */
const calls = { openTree: 428, moveMount: 429, mountSetattr: 442 } as const
const [atCwd, emptyPath, recursive] = [-100, 0x1000, 0x8000]
const closeOnExec = 0o2000000

/** The attributes of a recursive bind mount. */
export interface TreeAttributes {
  /** Recursively read-only. An ordinary read-only bind affects only the top mount. */
  isReadOnly?: boolean
  /**
   * An open user namespace descriptor for an ID-mapped mount: files owned by root outside are owned by root inside.
   * `nosuid` and `nodev` are cleared, because they could not be preserved inside. ext4, XFS, Btrfs and tmpfs support
   * this; most network file systems do not.
   */
  userNamespace?: number
}

/** Recursively bind-mounts `source` at `target`. Throws if a file system does not support the attributes. */
export function bindTree(source: string, target: string, { isReadOnly = false, userNamespace }: TreeAttributes): void {
  const what = `cannot recursively mount ${source} ${isReadOnly ? 'read-only' : 'with an ID mapping'}`
  const tree = Number(libc.syscall(calls.openTree, atCwd, text(source), 1 | closeOnExec | recursive, 0, 0))
  check(tree, what)
  try {
    const isMapped = userNamespace !== undefined
    const [readOnly, idmap, noSuidNoDev] = [1n, 0x100000n, 6n]
    const set = (isReadOnly ? readOnly : 0n) | (isMapped ? idmap : 0n)
    const attributes = new BigUint64Array([set, isMapped ? noSuidNoDev : 0n, 0n, BigInt(userNamespace ?? 0)])
    const flags = emptyPath | recursive
    check(libc.syscall(calls.mountSetattr, tree, text(''), flags, ptr(attributes), attributes.byteLength), what)
    check(libc.syscall(calls.moveMount, tree, text(''), atCwd, text(target), 4), what)
  } finally {
    closeSync(tree)
  }
}

/**
 * Opens a read-only copy of a directory's mounts in which the kernel follows no symbolic link and opens no device. Root
 * can walk it while a pod replaces directories with links. It is attached nowhere, and ends with the returned descriptor.
 *
 * The copy keeps each of its file systems in use, also after an unmount, so that a mirror cannot release the device.
 * If only one `entry` of `source` (resolved path) will be read, and that entry has no mounts, the copy has none either.
 */
export function openTreeWithoutLinks(source: string, entry?: string): number {
  const what = `cannot open ${source} without symbolic links (this needs Linux 5.14 or later)`
  const open = (flags: number): number =>
    Number(libc.syscall(calls.openTree, atCwd, text(source), 1 | closeOnExec | flags, 0, 0))
  const needsMounts = entry === undefined || hasMounts(join(source, entry))
  let tree = needsMounts ? -1 : open(0)
  // In a user namespace, the kernel refuses to leave out inherited mounts.
  if (tree < 0) tree = open(recursive)
  check(tree, what)
  try {
    const [readOnly, noDev, noSymfollow] = [1n, 4n, 0x200000n]
    const attributes = new BigUint64Array([readOnly | noDev | noSymfollow, 0n, BigInt(mountFlags.private), 0n])
    const flags = emptyPath | recursive
    check(libc.syscall(calls.mountSetattr, tree, text(''), flags, ptr(attributes), attributes.byteLength), what)
    return tree
  } catch (error) {
    closeSync(tree)
    throw error
  }
}

/** Lazily unmounts (MNT_DETACH) the target and all mounts below it, without following a link (UMOUNT_NOFOLLOW). */
export function unmount(target: string): void {
  // Only if there are submounts, because an unreachable network file system would block the call.
  if (mountsBelow([target]).length > 0) keepToItself(target)
  check(libc.umount2(text(target), 2 | 8), `cannot unmount ${target}`)
}

/** Detaches whatever is mounted below any of these directories (resolved paths). */
export function unmountBelow(directories: readonly string[]): void {
  const targets = mountsBelow(directories)
  for (const target of targets) if (!targets.some((other) => target.startsWith(`${other}/`))) unmount(target)
}

/**
 * Stops mount propagation. With shared mounts (systemd's default), unmounting a disk below a bind mount would also
 * unmount it below the original directory.
 */
function keepToItself(target: string): void {
  const place = openSync(target, oPath | constants.O_NOFOLLOW)
  try {
    mount('', `/proc/self/fd/${place}`, '', mountFlags.private | mountFlags.recursive)
  } finally {
    closeSync(place)
  }
}

/**
 * The mount points below any of these directories (resolved paths), newest first, because they may cover older mounts.
 */
export function mountsBelow(directories: readonly string[]): string[] {
  return mountPoints()
    .filter((target) => directories.some((directory) => target.startsWith(`${directory}/`)))
    .reverse()
}

const hasMounts = (path: string): boolean => mountPoints().some((target) => `${target}/`.startsWith(`${path}/`))

function mountPoints(): string[] {
  return readFileSync('/proc/self/mounts', 'latin1')
    .split('\n')
    .map((line) => decoded(line.split(' ')[1]))
}

const pollPriority = 2
let mountTable: number | undefined
let mountChanges = 0

/** Changes with each mount and unmount, but not if a directory is renamed. It costs far less than reading the table. */
export function mountTableVersion(): number {
  mountTable ??= openSync('/proc/self/mounts', 'r')
  // A failed call counts as a change.
  if (libc.poll(new Int32Array([mountTable, pollPriority]), 1, 0) !== 0) mountChanges++
  return mountChanges
}

/** Decodes a path from the kernel's mount table, which was read as latin1. */
function decoded(path = ''): string {
  const bytes = path.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)))
  return Buffer.from(bytes, 'latin1').toString()
}

/**
 * Makes mounts below a directory (resolved path) propagate between host and containers. With systemd they already do.
 */
export function shareMounts(directory: string): void {
  const holder = readFileSync('/proc/self/mountinfo', 'latin1')
    .trim()
    .split('\n')
    .map((line) => ({ target: decoded(line.split(' ')[4]), isShared: line.includes(' shared:') }))
    .filter(({ target }) => target === '/' || `${directory}/`.startsWith(`${target}/`))
    .sort((one, other) => one.target.length - other.target.length)
    .at(-1)
  if (holder?.isShared) return
  if (holder?.target !== directory) bindOntoItself(directory)
  mount('', directory, '', mountFlags.shared | mountFlags.recursive)
}

/** The bind copies the mounts below the directory. The originals are detached, because no path reaches them afterwards. */
function bindOntoItself(directory: string): void {
  const originals = mountsBelow([directory])
  const covered = openSync(directory, oPath)
  try {
    mount(directory, directory, '', mountFlags.bind | mountFlags.recursive)
    for (const original of originals) {
      if (originals.some((other) => original.startsWith(`${other}/`))) continue
      const path = `/proc/self/fd/${covered}${original.slice(directory.length)}`
      if (originals.some((other) => other.startsWith(`${original}/`))) keepToItself(path)
      unmount(path)
    }
  } finally {
    closeSync(covered)
  }
}

export function createFifo(path: string): void {
  check(libc.mkfifo(text(path), 0o600), `cannot create a FIFO at ${path}`)
}
