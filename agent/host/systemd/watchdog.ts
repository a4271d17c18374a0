/**
 * Lets systemd restart an agent whose event loop hangs. The watchdog is enabled at run time and not by `WatchdogSec`,
 * because the unit also runs an upgrade's supervisor, which sends no keep-alives.
 */
import { setAlignedInterval } from '../../../mesh/clock/aligned-interval.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { restartingService } from '../../../mesh/program/own-service.ts'
import { notifySystemd } from './notify.ts'

export const keepAliveMs = 5000
/** After the fencing guard, which also records the reason, and before the node's grace period of 50 s is over. */
export const hangTimeoutMs = 40_000
/** A restart makes an overloaded host worse, so its agent gets this long, until it has kept up for as long. */
export const overloadedTimeoutMs = 120_000
/** Major page faults between two keep-alives. An agent that merely loads more of its code has fewer. */
const pagingFaults = 100

export interface KeepAlive {
  atMs: number
  majorFaults: number
  /** When the agent was last paging, or late by a whole interval. */
  overloadedMs: number
}

/** Pure. */
export function nextKeepAlive(before: KeepAlive, atMs: number, majorFaults: number): KeepAlive {
  const isOverloaded = atMs - before.atMs > 2 * keepAliveMs || majorFaults - before.majorFaults > pagingFaults
  return { atMs, majorFaults, overloadedMs: isOverloaded ? atMs : before.overloadedMs }
}

export const timeoutMsOf = ({ atMs, overloadedMs }: KeepAlive): number =>
  atMs - overloadedMs < overloadedTimeoutMs ? overloadedTimeoutMs : hangTimeoutMs

/**
 * Call it once the node has started, so that a slow start is never killed. Dispose of it before this process executes
 * another program. It does nothing unless systemd would restart the agent, because a hung agent may still recover.
 */
export function startWatchdog(log: Logger): Disposable {
  let stop: (() => void) | undefined
  let isDisposed = false
  const enable = async (): Promise<void> => {
    if ((await restartingService()) === undefined || isDisposed) return
    // The faults of the start count too: a host that was paging then may still be.
    let last: KeepAlive = { atMs: performance.now(), majorFaults: 0, overloadedMs: Number.NEGATIVE_INFINITY }
    const keepAlive = (): void => {
      last = nextKeepAlive(last, performance.now(), process.resourceUsage().majorPageFault)
      // Setting the timeout also restarts it.
      notifySystemd(`WATCHDOG_USEC=${timeoutMsOf(last) * 1000}`)
    }
    stop = setAlignedInterval(keepAlive, keepAliveMs)
    keepAlive()
  }
  if (process.env.NOTIFY_SOCKET)
    enable().catch((error) => log.warn('systemd will not restart this agent if it hangs', { error: String(error) }))
  return {
    [Symbol.dispose]() {
      isDisposed = true
      stop?.()
      if (stop) notifySystemd('WATCHDOG_USEC=0')
    },
  }
}
