/** A core dump would write the cluster's keys and Secrets to disk, outside any encryption, and take gigabytes. */
import { dlopen, FFIType } from 'bun:ffi'
import { readFileSync } from 'node:fs'
import { isClientBuild } from '../framework/release.ts'

const rlimitCore = 4
const prSetDumpable = 4

/** See core(5). Empty if the kernel cannot dump, or hides the setting. */
function corePattern(): string {
  try {
    return readFileSync('/proc/sys/kernel/core_pattern', 'latin1')
  } catch {
    return ''
  }
}

/**
 * Turns off core dumps for this process and for the programs that it starts, including containers, which may raise the
 * limit again. The limit is one byte, because the kernel ignores any other limit when it pipes dumps to a program such
 * as apport (`coredump_pipe` in fs/coredump.c).
 */
export function forbidCoreDumps(): void {
  // The laptop client cannot call libc, and has none of the cluster's keys.
  if (isClientBuild || process.platform !== 'linux') return
  const libc = dlopen('libc.so.6', {
    getrlimit: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 },
    setrlimit: { args: [FFIType.i32, FFIType.ptr], returns: FFIType.i32 },
    prctl: { args: [FFIType.i32, FFIType.u64], returns: FFIType.i32 },
  })
  const limits = new BigUint64Array(2)
  libc.symbols.getrlimit(rlimitCore, limits)
  const isLimited = libc.symbols.setrlimit(rlimitCore, BigUint64Array.of(1n, limits[1] || 1n)) === 0
  // Only as a last resort: this ends at the next exec, and closes /proc/PID to readers without CAP_SYS_PTRACE.
  // A pattern that starts with @ names a socket, for which the kernel ignores every limit.
  if (!isLimited || corePattern().startsWith('@')) libc.symbols.prctl(prSetDumpable, 0)
  libc.close()
}
