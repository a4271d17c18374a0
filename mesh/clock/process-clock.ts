import { dlopen, FFIType, ptr } from 'bun:ffi'

const monotonicClock = 1

/**
 * Reads CLOCK_MONOTONIC. `performance.now` restarts in each thread, and `performance.timeOrigin` jumps with the wall
 * clock.
 */
function monotonicMs(): number {
  const libc = dlopen('libc.so.6', { clock_gettime: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 } })
  const time = new BigInt64Array(2)
  libc.symbols.clock_gettime(monotonicClock, ptr(time))
  libc.close()
  return Number(time[0]) * 1000 + Number(time[1]) / 1e6
}

let beforeThreadMs: number | undefined

/** Monotonic milliseconds that are comparable between threads, even if the wall clock was set between their starts. */
export function processClockMs(): number {
  beforeThreadMs ??= monotonicMs() - performance.now()
  return beforeThreadMs + performance.now()
}
