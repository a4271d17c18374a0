import { dlopen, FFIType, ptr } from 'bun:ffi'

const monotonicClock = 1

/** The machine's own clock that never jumps: `performance.now` begins anew in each thread, and `performance.timeOrigin` jumps. */
function monotonicMs(): number {
  const libc = dlopen('libc.so.6', { clock_gettime: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 } })
  const time = new BigInt64Array(2)
  libc.symbols.clock_gettime(monotonicClock, ptr(time))
  libc.close()
  return Number(time[0]) * 1000 + Number(time[1]) / 1e6
}

const beforeThreadMs = monotonicMs() - performance.now()

/** Milliseconds of one clock for all threads, also when the machine's time is set between their starts. */
export const processClockMs = (): number => beforeThreadMs + performance.now()
