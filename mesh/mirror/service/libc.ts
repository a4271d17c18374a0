/** The system calls that Bun does not offer. Constants are the same on x86-64 and arm64, unless the code says otherwise. */
import { dlopen, type Pointer, read } from 'bun:ffi'
import { getSystemErrorMap } from 'node:util'
import { SystemError } from '../../hypercore-store/system-error.ts'

export const { symbols: libc } = dlopen('libc.so.6', {
  __errno_location: { args: [], returns: 'ptr' },
  accept4: { args: ['i32', 'ptr', 'ptr', 'i32'], returns: 'i32' },
  bind: { args: ['i32', 'ptr', 'u32'], returns: 'i32' },
  close: { args: ['i32'], returns: 'i32' },
  connect: { args: ['i32', 'ptr', 'u32'], returns: 'i32' },
  epoll_create1: { args: ['i32'], returns: 'i32' },
  epoll_ctl: { args: ['i32', 'i32', 'i32', 'ptr'], returns: 'i32' },
  epoll_wait: { args: ['i32', 'ptr', 'i32', 'i32'], returns: 'i32' },
  execve: { args: ['ptr', 'ptr', 'ptr'], returns: 'i32' },
  fallocate: { args: ['i32', 'i32', 'i64', 'i64'], returns: 'i32' },
  fcntl: { args: ['i32', 'i32', 'i64'], returns: 'i32' },
  inet_pton: { args: ['i32', 'ptr', 'ptr'], returns: 'i32' },
  ioctl: { args: ['i32', 'u64', 'ptr'], returns: 'i32' },
  listen: { args: ['i32', 'i32'], returns: 'i32' },
  lseek: { args: ['i32', 'i64', 'i32'], returns: 'i64' },
  memfd_create: { args: ['ptr', 'u32'], returns: 'i32' },
  mount: { args: ['ptr', 'ptr', 'ptr', 'u64', 'ptr'], returns: 'i32' },
  posix_fadvise: { args: ['i32', 'i64', 'i64', 'i32'], returns: 'i32' },
  prctl: { args: ['i32', 'u64', 'u64', 'u64', 'u64'], returns: 'i32' },
  read: { args: ['i32', 'ptr', 'u64'], returns: 'i32' },
  setsockopt: { args: ['i32', 'i32', 'i32', 'ptr', 'u32'], returns: 'i32' },
  socket: { args: ['i32', 'i32', 'i32'], returns: 'i32' },
  umount2: { args: ['ptr', 'i32'], returns: 'i32' },
  write: { args: ['i32', 'ptr', 'u64'], returns: 'i32' },
})

export const closeOnExec = 0o2000000
export const nonBlocking = 0o4000

const errnoLocation = libc.__errno_location() as Pointer

/** The error number of the last failed call of this thread. */
export const errno = (): number => read.i32(errnoLocation, 0)

export const cString = (text: string): Buffer => Buffer.from(`${text}\0`)

export function lastError(what: string): SystemError {
  const number = errno()
  const [code, reason] = getSystemErrorMap().get(-number) ?? [`E${number}`, `error ${number}`]
  return new SystemError(code, `${what}: ${reason}`)
}

/** Returns the result of a call, or throws its error. */
export function checked(result: number, what: string): number {
  if (result < 0) throw lastError(what)
  return result
}
