/** The order and the time limits of a shutdown. See DESIGN.md. */
import { siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { type StopState, stopStateCall } from './peer-rpc.ts'
import type { Group } from './plan.ts'

/** Each step may fail or hang. Its signal is aborted when the sequence continues without it. */
export interface ShutdownSteps {
  log: Logger
  /** The other holders of this node's volumes in its site. */
  neighbours: string[]
  ask(node: string): Promise<StopState>
  /** Changes what this node responds to its neighbours, and returns all of it. */
  publish(change: Partial<StopState>): StopState
  /** Brings this node's copy of the site's log up to date. */
  catchUp(): Promise<void>
  plan(): Group[]
  /** Begins the handover. The holders seal and flush the volumes once their pods have stopped. */
  announce(group: Group, to: string, signal: AbortSignal): Promise<void>
  copy(group: Group, signal: AbortSignal): Promise<void>
  stopPods(group: Group, graceMs: number): Promise<void>
  /** Rejects if the handover was cancelled. */
  untilFlushed(group: Group, signal: AbortSignal): Promise<void>
  complete(group: Group, signal: AbortSignal): Promise<void>
  /** Resolves when nothing keeps the pods' replacements from starting. */
  deletePods(group: Group, signal: AbortSignal): Promise<void>
  /** Without `stay`, the volumes have moved. */
  report(group: Group, stay?: Stay): Promise<void>
  /** Keeps both votes if a flushed handover lets either server start alone. */
  keepPairing(): Promise<void>
  disconnectMirrors(role: 'primary' | 'mirror'): Promise<void>
}

/** Why volumes were not handed over. */
export interface Stay {
  reason: string
  /** No standby was there to take them, or it has all their data and is stopping too. */
  isExpected: boolean
}

export interface ShutdownTime {
  totalMs: number
  /** The part of it that pods may take to stop. */
  podsMs: number
}

/** The pods stop meanwhile. After this time, the site is assumed to have no quorum. */
const announceMs = 10_000
const catchUpMs = 2000
/** For the long waits, during which the neighbour has other work. */
const askEveryMs = 500
const successorMs = 15_000
/** Shorter steps are not logged. */
const notableMs = 100

export async function until(
  holds: () => boolean | Promise<boolean>,
  signal: AbortSignal,
  everyMs = 100,
): Promise<void> {
  for (signal.throwIfAborted(); !(await holds()); signal.throwIfAborted())
    await new Promise((resolve) => setTimeout(resolve, everyMs))
}

/** Lets the pods serve while a neighbour stays on, for at most this long. */
export async function linger({ neighbours, ask }: ShutdownSteps, limitMs: number): Promise<void> {
  const isRunning = async (node: string) => (await ask(node).catch(() => undefined))?.phase === 'running'
  const endMs = performance.now() + limitMs
  while (performance.now() < endMs && (await Promise.all(neighbours.map(isRunning))).includes(true))
    await new Promise((resolve) => setTimeout(resolve, askEveryMs))
}

/** Never rejects, and ends within `totalMs`. */
export async function runShutdown(steps: ShutdownSteps, time: ShutdownTime): Promise<void> {
  const shareMs = (time.totalMs - time.podsMs) / 6
  const endMs = performance.now() + time.totalMs
  /** Runs a step until only this many shares of the time are left, and returns whether it succeeded. */
  const run = async (
    step: string,
    shares: number,
    work: (signal: AbortSignal) => Promise<unknown>,
    limitMs = Infinity,
  ) => {
    const [abandoned, startMs] = [new AbortController(), performance.now()]
    try {
      const timeoutMs = Math.max(1, Math.min(limitMs, endMs - shares * shareMs - startMs))
      await within(timeoutMs, work(abandoned.signal), () => new Error('it takes too long'))
      const ms = Math.round(performance.now() - startMs)
      if (ms >= notableMs) steps.log.info('a step of the shutdown has ended', { step, ms })
      return true
    } catch (error) {
      steps.log.warn('the shutdown continues without a step', { step, error: (error as Error).message })
      return false
    } finally {
      abandoned.abort()
    }
  }
  // A silent node may be stopping too.
  const ask = (node: string): Promise<StopState | undefined> =>
    within(Math.min(shareMs, stopStateCall.timeoutMs), steps.ask(node), () => new Error('late')).catch(() => undefined)
  const states = new Map(await Promise.all(steps.neighbours.map(async (node) => [node, await ask(node)] as const)))
  const present = steps.neighbours.filter((node) => states.get(node))
  const whileAny = (holds: (state: StopState) => boolean) => (signal: AbortSignal) =>
    until(async () => !(await Promise.all(present.map(ask))).some((state) => state && holds(state)), signal)
  const isRunning = (node: string): boolean => states.get(node)?.phase === 'running'
  const isReceiving = (node: string): boolean => states.get(node)?.isReceiving === true
  if (present.some(isReceiving)) {
    // The plan must include the volumes that a neighbour is just handing to this node.
    await run(
      'await handovers',
      3,
      whileAny(({ isCommitting }) => isCommitting === true),
      shareMs,
    )
    await run('read the site log', 3, steps.catchUp, catchUpMs)
  }

  let commits = 0
  const commit = async (group: Group, to: string): Promise<Stay | undefined> => {
    steps.publish({ isCommitting: ++commits > 0 })
    try {
      const phase = (await ask(to))?.phase
      if (!phase) return { reason: `${to} no longer responds`, isExpected: false }
      if (phase !== 'running') return { reason: `${to} has all data, but is stopping too`, isExpected: true }
      const isDone = await run('hand over', 1, (signal) => steps.complete(group, signal))
      return isDone ? undefined : { reason: 'no quorum has confirmed the handover', isExpected: false }
    } finally {
      steps.publish({ isCommitting: --commits > 0 })
    }
  }
  /** This node's stop would delay the new pods: it may run the controllers, and the successor is still talking to its replica. */
  const replacePods = async (group: Group, to: string): Promise<undefined> => {
    await run('delete pods', 1, (signal) => steps.deletePods(group, signal))
    const hasEnded = async (): Promise<boolean> => {
      const state = await ask(to)
      return state?.phase !== 'running' || !group.volumes.some((volume) => state.unserved?.includes(nameOf(volume)))
    }
    if (group.pods.length > 0)
      await run('await new pods', 1, (signal) => until(hasEnded, signal, askEveryMs), successorMs)
  }
  const handOver = async (group: Group): Promise<Stay | undefined> => {
    // Without a site's log, an unfinished handover would keep the primary from starting until the cluster has quorum.
    const mayStayUnfinished = group.volumes.every(siteOwnerOf)
    const to = group.successors.find(isRunning) ?? (mayStayUnfinished ? group.successors.find(isReceiving) : undefined)
    const announced = to && run('announce', 3, (signal) => steps.announce(group, to, signal), announceMs)
    await run('first copy', 3, (signal) => steps.copy(group, signal), shareMs)
    await run('stop pods', 3, () => steps.stopPods(group, time.podsMs))
    if (to && (await announced) && (await run('flush', 2, (signal) => steps.untilFlushed(group, signal))))
      return (await commit(group, to)) ?? replacePods(group, to)
    await run('last copy', 1, (signal) => steps.copy(group, signal))
    if (to) return { reason: `the handover to ${to} was cancelled or took too long`, isExpected: false }
    const obstacle = group.successors.length === 0 && group.obstacles[0]
    return {
      reason: obstacle || 'no server with a replica confirms that it stays on',
      isExpected: !obstacle || !present.some((node) => isRunning(node) || isReceiving(node)),
    }
  }
  await Promise.all(
    steps.plan().map(async (group) => {
      const stay = await handOver(group)
      await run('report', 0.5, () => steps.report(group, stay))
    }),
  )
  await run('unmount mirrors', 0.25, () => steps.disconnectMirrors('primary'))

  // The partner may stop as soon as this node is `leaving`.
  await run('keep the pairing', 0.25, steps.keepPairing)
  steps.publish({ phase: 'leaving' })
  await run(
    'receive last writes',
    0.25,
    whileAny(({ phase }) => phase === 'flushing'),
  )
  const own = steps.publish({ isReceiving: false })
  await run('keep the pairing', 0.1, steps.keepPairing)
  await run('disconnect mirrors', 0, () => steps.disconnectMirrors('mirror'))
  // Unless the pairing is kept, the server that stops last gets the only vote, and can start alone.
  await run(
    'stop last',
    0,
    whileAny(({ phase, primaries }) => phase !== 'running' && primaries < own.primaries),
  )
}
