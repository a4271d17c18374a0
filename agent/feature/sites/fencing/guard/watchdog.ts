import { dlopen } from 'bun:ffi'
import { closeSync, constants, openSync, writeSync } from 'node:fs'
import { watchdogMs } from '../../../../control/object/failover-timing.ts'

const { symbols: libc } = dlopen('libc.so.6', { ioctl: { args: ['i32', 'u64', 'ptr'], returns: 'i32' } })
/** WDIOC_SETTIMEOUT of linux/watchdog.h */
const setTimeoutRequest = 0xc0045706

/** Resets the host if the guard hangs or is killed. See the kernel's watchdog-api.rst. */
export class Watchdog {
  readonly #path: string | undefined
  #descriptor: number | undefined

  constructor(path: string | undefined) {
    this.#path = path
  }

  get isArmed(): boolean {
    return this.#descriptor !== undefined
  }

  feed(): void {
    if (this.#path === undefined) return
    try {
      if (this.#descriptor === undefined) {
        this.#descriptor = openSync(this.#path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK)
        // A device that refuses keeps its own timeout.
        libc.ioctl(this.#descriptor, setTimeoutRequest, Int32Array.of(watchdogMs / 1000))
      }
      writeSync(this.#descriptor, '.')
    } catch {
      // There is no device, or another program holds it.
    }
  }

  disarm(): void {
    if (this.#descriptor === undefined) return
    writeSync(this.#descriptor, 'V')
    closeSync(this.#descriptor)
    this.#descriptor = undefined
  }
}
