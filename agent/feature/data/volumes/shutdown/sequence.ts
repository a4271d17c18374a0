/** The order and the time limits of a shutdown. See DESIGN.md. */
import { within } from '../../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { type StopState, stopStateCall } from './peer-rpc.ts'
import type { Group } from './plan.ts'

/** Each step may fail or hang. Its signal is aborted when the sequence continues without it. */
export interface ShutdownSteps {
  log: Logger
  /** The other holders of the site's volumes. */
  neighbours: string[]
  ask(node: string): Promise<StopState>
  /** Begins the handover. The holders seal and flush the volumes once their pods have stopped. */
  announce(group: Group, to: string, signal: AbortSignal): Promise<void>
  copy(group: Group, signal: AbortSignal): Promise<void>
  stopPods(group: Group, graceMs: number): Promise<void>
  /** Rejects if the handover was cancelled. */
  untilFlushed(group: Group, signal: AbortSignal): Promise<void>
  complete(group: Group, signal: AbortSignal): Promise<void>
  /** Resolves when nothing keeps the pods' replacements from starting. */
  deletePods(group: Group, signal: AbortSignal): Promise<void>
  stays(group: Group, reason: string): void
  disconnectMirrors(role: 'primary' | 'mirror'): Promise<void>
  /** Enters the phase `leaving`. */
  leave(): StopState
}

export interface ShutdownTime {
  totalMs: number
  /** The part of it that pods may take to stop. */
  podsMs: number
}

/** The pods stop meanwhile. After this time, the site is assumed to have no quorum. */
const announceMs = 10_000

export async function until(holds: () => boolean | Promise<boolean>, signal: AbortSignal): Promise<void> {
  for (signal.throwIfAborted(); !(await holds()); signal.throwIfAborted())
    await new Promise((resolve) => setTimeout(resolve, 100))
}

/** Never rejects, and ends within `totalMs`. */
export async function runShutdown(groups: Group[], steps: ShutdownSteps, time: ShutdownTime): Promise<void> {
  const shareMs = (time.totalMs - time.podsMs) / 6
  const endMs = performance.now() + time.totalMs
  /** Runs a step until only this many shares of the time are left, and returns whether it succeeded. */
  const run = async (
    step: string,
    shares: number,
    work: (signal: AbortSignal) => Promise<unknown>,
    limitMs = Infinity,
  ) => {
    const abandoned = new AbortController()
    try {
      const timeoutMs = Math.max(1, Math.min(limitMs, endMs - shares * shareMs - performance.now()))
      await within(timeoutMs, work(abandoned.signal), () => new Error('it takes too long'))
      return true
    } catch (error) {
      steps.log.warn('the shutdown continues without a step', { step, error: (error as Error).message })
      return false
    } finally {
      abandoned.abort()
    }
  }
  // A node that is silent, or of an earlier release, may be stopping too.
  const ask = (node: string): Promise<StopState | undefined> =>
    within(Math.min(shareMs, stopStateCall.timeoutMs), steps.ask(node), () => new Error('late')).catch(() => undefined)
  const states = new Map(await Promise.all(steps.neighbours.map(async (node) => [node, await ask(node)] as const)))

  /** Returns the reason if the volumes stay. */
  const handOver = async (group: Group): Promise<string | undefined> => {
    const to = group.successors.find((node) => states.get(node)?.phase === 'running')
    const announced = to && run('announce', 3, (signal) => steps.announce(group, to, signal), announceMs)
    await run('first copy', 3, (signal) => steps.copy(group, signal), shareMs)
    await run('stop pods', 3, () => steps.stopPods(group, time.podsMs))
    if (!to || !(await announced) || !(await run('flush', 2, (signal) => steps.untilFlushed(group, signal)))) {
      await run('last copy', 1, (signal) => steps.copy(group, signal))
      if (to) return `the handover to ${to} was cancelled or took too long`
      return (
        (group.successors.length === 0 && group.obstacles[0]) || 'no server with a replica confirms that it stays on'
      )
    }
    if ((await ask(to))?.phase !== 'running') return `${to} is stopping too`
    if (!(await run('hand over', 1, (signal) => steps.complete(group, signal))))
      return 'the site has not confirmed the handover'
    await run('delete pods', 1, (signal) => steps.deletePods(group, signal))
    return undefined
  }
  await Promise.all(groups.map((group) => handOver(group).then((reason) => reason && steps.stays(group, reason))))
  await run('unmount mirrors', 0.25, () => steps.disconnectMirrors('primary'))

  const own = steps.leave()
  const present = steps.neighbours.filter((node) => states.get(node))
  const whileAny = (holds: (state: StopState) => boolean) => (signal: AbortSignal) =>
    until(async () => !(await Promise.all(present.map(ask))).some((state) => state && holds(state)), signal)
  await run(
    'receive last writes',
    0.25,
    whileAny(({ phase }) => phase === 'flushing'),
  )
  await run('disconnect mirrors', 0, () => steps.disconnectMirrors('mirror'))
  // The server that stops last keeps the only vote, and can start alone.
  await run(
    'stop last',
    0,
    whileAny(({ phase, primaries }) => phase !== 'running' && primaries < own.primaries),
  )
}
