import { dlopen, FFIType, ptr } from 'bun:ffi'

/** Option numbers of Linux (asm-generic/socket.h, linux/in.h, linux/in6.h). */
const SOL_SOCKET = 1
const SO_SNDBUF = 7
const SO_RCVBUF = 8
const IPPROTO_IP = 0
const IP_MTU_DISCOVER = 10
const IP_RECVERR = 11
const IPPROTO_IPV6 = 41
const IPV6_MTU_DISCOVER = 23
const IPV6_RECVERR = 25
const IPV6_ADDR_PREFERENCES = 72
const IPV6_PREFER_SRC_PUBLIC = 2
/** Sets "don't fragment" and ignores the kernel's idea of the path's MTU: we probe ourselves. */
const PMTUDISC_PROBE = 3
/** Requests of ioctl (linux/sockios.h). */
const SIOCINQ = 0x541b
const SIOCGSTAMP = 0x8906

const bufferBytes = 1024 * 1024

const libc = dlopen('libc.so.6', {
  setsockopt: { args: [FFIType.i32, FFIType.i32, FFIType.i32, FFIType.ptr, FFIType.u32], returns: FFIType.i32 },
  ioctl: { args: [FFIType.i32, FFIType.u64, FFIType.ptr], returns: FFIType.i32 },
}).symbols

function set(fd: number, level: number, option: number, value: number): boolean {
  return libc.setsockopt(fd, level, option, ptr(Int32Array.of(value)), 4) === 0
}

/** What Bun.udpSocket has no option for. */
export function tuneSocket(fd: number, family: 4 | 6): void {
  // Bun 1.5.0 asks for queued errors: an ICMP error from one dead peer would fail the next send to any other.
  set(fd, IPPROTO_IP, IP_RECVERR, 0)
  set(fd, IPPROTO_IP, IP_MTU_DISCOVER, PMTUDISC_PROBE)
  if (family === 6) {
    set(fd, IPPROTO_IPV6, IPV6_RECVERR, 0)
    set(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, PMTUDISC_PROBE)
    // A peer opens its firewall for the announced address, and not for a temporary one.
    set(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, IPV6_PREFER_SRC_PUBLIC)
  }
  // The kernel's default holds 100 packets: a burst would be lost before we are woken.
  set(fd, SOL_SOCKET, SO_RCVBUF, bufferBytes)
  set(fd, SOL_SOCKET, SO_SNDBUF, bufferBytes)
}

/**
 * How long ago the datagram that was read last arrived, or 0 if no other is waiting. From the first call until the socket
 * closes, the kernel reads the clock for each packet that the host receives.
 */
export function backlogMs(fd: number): number {
  const [arrival, nextBytes] = [new BigInt64Array(2), new Int32Array(1)]
  if (libc.ioctl(fd, SIOCGSTAMP, arrival) !== 0) return 0
  libc.ioctl(fd, SIOCINQ, nextBytes)
  return nextBytes[0] === 0 ? 0 : Date.now() - Number(arrival[0]! * 1000n + arrival[1]! / 1000n)
}
