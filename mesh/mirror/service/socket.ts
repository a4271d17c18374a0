/** Creates non-blocking sockets. */
import { chmodSync, closeSync, openSync, rmSync } from 'node:fs'
import { constants } from 'node:os'
import { basename, dirname } from 'node:path'
import { MirrorError } from '../error.ts'
import type { Route } from './control.ts'
import { after, readable, unwatch, watch } from './event-loop.ts'
import { checked, closeOnExec, cString, errno, lastError, libc, nonBlocking } from './libc.ts'

const families = { unix: 1, ipv4: 2, ipv6: 10 } as const
const streamType = 1
const backlog = 1024

/** Each option's level and name. */
const options = {
  reuseAddress: [1, 2],
  keepAlive: [1, 9],
  freeBind: [0, 15],
  noDelay: [6, 1],
  keepAliveIdleSeconds: [6, 4],
  keepAliveIntervalSeconds: [6, 5],
  userTimeoutMs: [6, 18],
} as const

function setOption(fd: number, option: keyof typeof options, value: number): void {
  const [level, name] = options[option]
  checked(libc.setsockopt(fd, level, name, Int32Array.of(value), 4), `cannot set the socket option ${option}`)
}

/** The kernels exchange the probes, so a busy process raises no false alarm, and an idle one needs no timer. */
function detectDeadPeer(fd: number): void {
  setOption(fd, 'keepAlive', 1)
  setOption(fd, 'keepAliveIdleSeconds', 1)
  setOption(fd, 'keepAliveIntervalSeconds', 1)
  setOption(fd, 'userTimeoutMs', 3000)
}

/** A `sockaddr_in` or `sockaddr_in6`. */
function addressOf(host: string, port: number): Buffer {
  const family = host.includes(':') ? families.ipv6 : families.ipv4
  const address = Buffer.alloc(family === families.ipv6 ? 28 : 16)
  address.writeUInt16LE(family, 0)
  address.writeUInt16BE(port, 2)
  if (libc.inet_pton(family, cString(host), hostIn(address)) !== 1)
    throw new MirrorError('invalid-request', `${host} is not an IP address`)
  return address
}

const hostIn = (address: Buffer): Buffer =>
  address.readUInt16LE(0) === families.ipv6 ? address.subarray(8, 24) : address.subarray(4, 8)

/** The same for all spellings of an IP address. Throws if `host` is none. */
export const hostId = (host: string): string => hostIn(addressOf(host, 0)).toString('hex')

function createSocket(family: number, prepare: (fd: number) => void): number {
  const fd = checked(libc.socket(family, streamType | nonBlocking | closeOnExec, 0), 'cannot create a socket')
  try {
    prepare(fd)
    return fd
  } catch (error) {
    libc.close(fd)
    throw error
  }
}

/** Accepted connections inherit the options. The address need not exist yet. */
export function listenTcp({ local, port }: Route): number {
  const address = addressOf(local, port)
  return createSocket(address.readUInt16LE(0), (fd) => {
    for (const option of ['reuseAddress', 'freeBind', 'noDelay'] as const) setOption(fd, option, 1)
    detectDeadPeer(fd)
    const what = `cannot listen on port ${port} of ${local}`
    checked(libc.bind(fd, address, address.length), what)
    checked(libc.listen(fd, backlog), what)
  })
}

/** Returns before the connection is established. A later failure shows when the socket is used. */
export function connectTcp({ local, remote, port }: Route): number {
  const [from, to] = [addressOf(local, 0), addressOf(remote, port)]
  return createSocket(to.readUInt16LE(0), (fd) => {
    setOption(fd, 'noDelay', 1)
    detectDeadPeer(fd)
    checked(libc.bind(fd, from, from.length), `cannot use the address ${local}`)
    if (libc.connect(fd, to, to.length) < 0 && errno() !== constants.errno.EINPROGRESS)
      throw lastError('the connection failed')
  })
}

/** Only the owner may connect. Returns undefined if a process listens there, even a stopped one. Calls must not overlap. */
export function listenUnix(path: string): number | undefined {
  // An address has room for only 107 bytes.
  const directory = openSync(dirname(path), 'r')
  const address = cString(`\x01\0/proc/self/fd/${directory}/${basename(path)}`)
  try {
    let isTaken = false
    const probe = createSocket(families.unix, (fd) => {
      isTaken = libc.connect(fd, address, address.length) === 0 || errno() === constants.errno.EAGAIN
    })
    libc.close(probe)
    if (isTaken) return undefined
    rmSync(path, { force: true })
    return createSocket(families.unix, (fd) => {
      checked(libc.bind(fd, address, address.length), `cannot create ${path}`)
      chmodSync(path, 0o600)
      checked(libc.listen(fd, backlog), `cannot listen on ${path}`)
    })
  } finally {
    closeSync(directory)
  }
}

/** Calls `accept` with each new connection and the `hostId` of its peer, while `isOpen`. */
export function acceptConnections(
  listener: number,
  isOpen: () => boolean,
  accept: (fd: number, host: string) => void,
): void {
  watch(listener, readable, () => {
    const address = Buffer.alloc(128)
    const fd = libc.accept4(listener, address, Int32Array.of(address.length), nonBlocking | closeOnExec)
    if (fd >= 0) return accept(fd, hostIn(address).toString('hex'))
    if (errno() === constants.errno.EAGAIN) return
    // Without free descriptors or memory, the listener would stay readable, and the loop would spin.
    unwatch(listener)
    after(100, () => isOpen() && acceptConnections(listener, isOpen, accept))
  })
}
