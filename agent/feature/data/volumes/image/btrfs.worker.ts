/** Blocking system calls on a mounted btrfs. The structures are those of linux/btrfs.h (Linux 4.18), and the same on x86-64 and arm64. */
import { dlopen, read } from 'bun:ffi'
import { closeSync, constants, fstatSync, openSync } from 'node:fs'
import { constants as system } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { getSystemErrorMap } from 'node:util'
import { type Subvolume, subvolumeInode } from './subvolumes.ts'

declare const self: Worker

const { symbols: libc } = dlopen('libc.so.6', {
  ioctl: { args: ['i32', 'u64', 'ptr'], returns: 'i32' },
  syncfs: { args: ['i32'], returns: 'i32' },
  __errno_location: { returns: 'ptr' },
})
const errno = libc.__errno_location()!

const requests = {
  SNAP_CREATE_V2: 0x50009417,
  SNAP_DESTROY: 0x5000940f,
  SUBVOL_GETFLAGS: 0x80089419,
  GET_SUBVOL_INFO: 0x81f8943c,
  GET_SUBVOL_ROOTREF: 0xd000943d,
}
const readOnlyFlag = 2
/** No request has a larger argument. */
const newArgument = (): Buffer => Buffer.alloc(4096)

function check(result: number, what: string): void {
  if (result >= 0) return
  const number = read.i32(errno)
  throw new Error(`cannot ${what}: ${getSystemErrorMap().get(-number)?.[1] ?? `error ${number}`}`)
}

function withDirectory<T>(path: string, use: (descriptor: number) => T): T {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW)
  try {
    return use(descriptor)
  } finally {
    closeSync(descriptor)
  }
}

function describe(descriptor: number, path: string): Subvolume {
  const info = newArgument()
  check(libc.ioctl(descriptor, requests.GET_SUBVOL_INFO, info), `examine ${path}`)
  const uuidAt = (offset: number): string | undefined =>
    info.subarray(offset, offset + 16).some(Boolean)
      ? info.toString('hex', offset, offset + 16).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
      : undefined
  return {
    path,
    generation: Number(info.readBigUInt64LE(280)),
    createdGeneration: Number(info.readBigUInt64LE(352)),
    uuid: uuidAt(296)!,
    parentUuid: uuidAt(312),
    receivedUuid: uuidAt(328),
  }
}

function isReadOnly(descriptor: number, path: string): boolean {
  const flags = newArgument()
  check(libc.ioctl(descriptor, requests.SUBVOL_GETFLAGS, flags), `examine ${path}`)
  return (flags.readUInt32LE() & readOnlyFlag) !== 0
}

/** `SubvolumeCalls` documents them. */
const calls = {
  snapshot(source: string, target: string): void {
    withDirectory(source, (from) => {
      const argument = newArgument()
      argument.writeUInt32LE(from, 0)
      argument.writeUInt32LE(readOnlyFlag, 16)
      argument.write(basename(target), 56)
      withDirectory(dirname(target), (parent) =>
        check(libc.ioctl(parent, requests.SNAP_CREATE_V2, argument), `create the snapshot ${target}`),
      )
    })
  },

  discard(path: string): void {
    const argument = newArgument()
    argument.write(basename(path), 8)
    withDirectory(dirname(path), (parent) =>
      check(libc.ioctl(parent, requests.SNAP_DESTROY, argument), `delete the subvolume ${path}`),
    )
  },

  sync(path: string): void {
    withDirectory(path, (descriptor) => check(libc.syncfs(descriptor), `flush ${path}`))
  },

  find(top: string, paths: string[], onlyReadOnly: boolean): (Subvolume | undefined)[] {
    return paths.map((path) => {
      try {
        return withDirectory(join(top, path), (descriptor) => {
          // For a plain directory, the kernel would describe the subvolume that contains it.
          if (fstatSync(descriptor).ino !== subvolumeInode) return undefined
          return onlyReadOnly && !isReadOnly(descriptor, path) ? undefined : describe(descriptor, path)
        })
      } catch (error) {
        if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code!)) return undefined
        throw error
      }
    })
  },

  mayHaveNested(path: string): boolean {
    return withDirectory(path, (descriptor) => {
      const references = newArgument()
      const result = libc.ioctl(descriptor, requests.GET_SUBVOL_ROOTREF, references)
      // There are more than the argument can hold.
      if (result < 0 && read.i32(errno) === system.errno.EOVERFLOW) return true
      check(result, `list the subvolumes in ${path}`)
      return references[4088]! > 0
    })
  },
}

export type BtrfsCalls = typeof calls

self.onmessage = ({
  data: { id, call, args },
}: MessageEvent<{ id: number; call: keyof BtrfsCalls; args: never[] }>) => {
  try {
    self.postMessage({ id, result: (calls[call] as (...args: never[]) => unknown)(...args) })
  } catch (error) {
    self.postMessage({ id, error: (error as Error).message })
  }
}
