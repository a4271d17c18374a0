import { dlopen } from 'bun:ffi'
import { closeSync, constants, existsSync, openSync, writeSync } from 'node:fs'
import { resetHostAfterMs, watchdogMs } from '../../../../control/object/failover-timing.ts'
import type { Mode } from '../protocol/contract.ts'
import { modeOf } from '../protocol/mode.ts'
import { type WatchdogDevice, watchdogDevices } from './watchdog-devices.ts'

const { symbols: libc } = dlopen('libc.so.6', { ioctl: { args: ['i32', 'u64', 'ptr'], returns: 'i32' } })
/** WDIOC_SETTIMEOUT of linux/watchdog.h */
const setTimeoutRequest = 0xc0045706

/** Returns the timeout that the device has chosen, or Infinity if it refuses. */
function setDeviceTimeout(descriptor: number, seconds: number): number {
  const value = Int32Array.of(seconds)
  return libc.ioctl(descriptor, setTimeoutRequest, value) === 0 ? value[0]! : Infinity
}

/** Some chipsets, such as Intel's, reset only at the second expiry. */
const expiries = ({ isSoftware }: WatchdogDevice): number => (isSoftware ? 1 : 2)

const ticksPerSearch = 5

interface Slot {
  device: WatchdogDevice
  descriptor?: number
  seconds?: number
  /** The shortest timeout that the guard uses. */
  leastSeconds?: number
  /** Undefined until the device has been opened. */
  isSuitable?: boolean
  problem?: string
}

/** Resets the host if the guard hangs or is killed. See the kernel's watchdog-api.rst. */
export class Watchdog {
  readonly #slots = new Map<string, Slot>()
  #ticks = 0
  #mode = modeOf()

  /** @param root see `watchdogDevices`; without it, no device is used */
  constructor(
    readonly root: string | undefined,
    readonly requestTimeout = setDeviceTimeout,
  ) {}

  /** Undefined if a device works, even if it is disarmed now. */
  get problem(): string | undefined {
    const problems = [...this.#slots.values()].map(({ problem }) => problem)
    return problems.includes(undefined) ? undefined : problems.join(', ') || 'the kernel has no suitable device'
  }

  /** The time that the fastest working device needs for a reset at the end of a lease. */
  get resetMs(): number | undefined {
    const times = [...this.#slots.values()].flatMap(({ device, isSuitable, leastSeconds }) =>
      isSuitable ? leastSeconds! * 1000 * expiries(device) : [],
    )
    return times.length > 0 ? Math.min(...times) : undefined
  }

  /** Call this at each tick. An undefined time disarms the devices, and another mode examines them again. */
  set(resetWithinMs: number | undefined, mode: Mode = modeOf()): void {
    if (mode !== this.#mode) for (const slot of this.#slots.values()) slot.isSuitable = undefined
    this.#mode = mode
    if (this.root !== undefined && this.#ticks++ % ticksPerSearch === 0) {
      for (const [path, { descriptor, isSuitable }] of this.#slots)
        if (descriptor === undefined && (isSuitable === undefined || !existsSync(path))) this.#slots.delete(path)
      for (const device of watchdogDevices(this.root))
        if (!this.#slots.has(device.path)) this.#slots.set(device.path, { device })
    }
    for (const slot of this.#slots.values()) {
      try {
        // Every device is opened once, because a killed guard may have left it armed.
        if (slot.isSuitable === undefined) this.#examine(slot)
        if (slot.isSuitable && resetWithinMs !== undefined) this.#feed(slot, resetWithinMs)
        else disarm(slot)
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException
        slot.problem = code === 'EBUSY' ? `another program holds ${slot.device.path}` : message
        slot.isSuitable = undefined
      }
    }
  }

  #examine(slot: Slot): void {
    const { device } = slot
    const descriptor = open(slot)
    const shortest = this.#mode.watchdogMs / 1000 / expiries(device)
    const chosen = device.isSoftware
      ? shortest
      : device.isAlarmOnly
        ? Infinity
        : this.requestTimeout(descriptor, shortest)
    slot.leastSeconds = Math.max(shortest, chosen)
    slot.seconds = undefined
    slot.isSuitable = this.#mode.acceptsWatchdog(chosen, shortest)
    slot.problem = slot.isSuitable ? undefined : `${device.identity} cannot reset the server in time`
  }

  #feed(slot: Slot, resetWithinMs: number): void {
    const [descriptor, least] = [open(slot), slot.leastSeconds!]
    // While the lease has time to spare, the agent gets the whole `watchdogMs` to replace a starved guard.
    const isLimited = slot.device.isSoftware && resetWithinMs < resetHostAfterMs
    const withinMs = isLimited ? Math.min(resetWithinMs, watchdogMs) : resetWithinMs
    const seconds = Math.max(least, Math.floor(withinMs / 1000 / expiries(slot.device)))
    if (seconds !== slot.seconds && this.requestTimeout(descriptor, seconds) > seconds)
      this.requestTimeout(descriptor, least)
    slot.seconds = seconds
    writeSync(descriptor, '.')
  }
}

function open(slot: Slot): number {
  slot.descriptor ??= openSync(slot.device.path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK)
  return slot.descriptor
}

function disarm(slot: Slot): void {
  if (slot.descriptor === undefined) return
  writeSync(slot.descriptor, 'V')
  closeSync(slot.descriptor)
  slot.descriptor = slot.seconds = undefined
}
