/** The responder process. It outlives the agent, so that a restart of the agent moves no address. */
import { readFileSync, statSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { startThread } from '../../../../../mesh/thread/thread.ts'
import { OrderedThread } from '../../../../network/ordered-thread.ts'
import { signal } from '../../../../payload/processes.ts'
import { heartbeatMs } from '../election/election.ts'
import { StoredConnections } from '../handover/stored-connections.ts'
import { type AgentState, agentStateOf } from './agent-absence.ts'
import { ResponderFiles, type ResponderOrder, type ResponderReport } from './files.ts'
import type { RelayErrors, RelayOrder } from './ipv6-relay.worker.ts'
import { Responders } from './responders.ts'

/** How often the agent's order and state are read. It falls on every second bid, and so needs no wake-up of its own. */
const checkMs = 2 * heartbeatMs - 10
/** How often the relays' addresses are renewed. */
const renewMs = 3000
const touchMs = 1000
/** A predecessor that does not make way within this time hangs. */
const replaceWithinMs = 2000
/** The longest wait for the last lists of connections to be sent. */
const leaveWithinMs = 2000

/** SIGTERM gives up the addresses. SIGUSR2 leaves them to the responder that sent it. */
export async function runResponder(directory: string): Promise<void> {
  const files = new ResponderFiles(directory)
  let ending: 'leave' | 'retire' | undefined
  process.on('SIGTERM', () => (ending ??= 'leave'))
  process.on('SIGUSR2', () => (ending ??= 'retire'))
  const { order } = files
  if (order === undefined) return
  const { lock, seats } = await replacePredecessor(files)
  const responder = new ResponderProcess(files, order, seats)
  while (ending === undefined && !responder.isOver) await responder.turn()
  if (ending === 'retire') return responder.retire(lock)
  return responder.leave()
}

async function replacePredecessor(
  files: ResponderFiles,
): Promise<{ lock: Disposable; seats: ResponderReport['seats'] }> {
  let asked: number | undefined
  for (const startMs = performance.now(); ; await Bun.sleep(5)) {
    const lock = tryLockDirectory(files.directory)
    const { report } = files
    if (lock) return { lock, seats: report?.pid === asked ? report?.seats : undefined }
    const pid = files.runningPid(report)
    if (pid === undefined) continue
    if (pid !== asked) signal([pid], 'SIGUSR2')
    else if (performance.now() - startMs > replaceWithinMs) signal([pid], 'SIGKILL')
    asked = pid
  }
}

class ResponderProcess {
  isOver = false
  readonly #responders: Responders
  readonly #relays = new OrderedThread<RelayOrder, RelayErrors>(
    () => startThread('agent/feature/network/load-balancer/responder/ipv6-relay.worker.ts'),
    () => {},
    silentLogger,
  )
  readonly #identity = { pid: process.pid, executable: statSync('/proc/self/exe').ino }
  #order: ResponderOrder
  #stamp: string | undefined
  #touchedMs = performance.now()
  #state: AgentState = 'present'
  /** The bid sockets in this network namespace when the agent went away. */
  #reported: ResponderReport | undefined
  #nextCheckMs = 0
  #nextRenewalMs = 0
  #nextTouchMs = 0

  constructor(
    private readonly files: ResponderFiles,
    order: ResponderOrder,
    seats: ResponderReport['seats'],
  ) {
    this.#order = order
    const stored = new StoredConnections(order.connectionsPath)
    this.#responders = new Responders(order, stored)
    this.#responders.apply(order, this.#state, performance.now())
    if (seats) this.#responders.inherit(seats)
    else void stored.load()
  }

  async turn(): Promise<void> {
    const nowMs = performance.now()
    this.#responders.step(nowMs)
    const isCheckDue = nowMs >= this.#nextCheckMs
    if (isCheckDue) {
      this.#nextCheckMs = nowMs + checkMs
      this.#followAgent(nowMs)
      this.#report(nowMs)
    }
    // A turn of the event loop costs as much as a step, and only signals and background work need it.
    if (isCheckDue || this.#responders.handover.isWorking) await nextTurn()
    this.#responders.wait()
  }

  /** Hands the addresses to other nodes. If the agent has stopped too, those reset this node's clients. */
  async leave(): Promise<void> {
    const responders = this.#responders
    responders.apply(this.#order, 'abandoned', performance.now())
    responders.step(performance.now())
    // A running agent starts another responder, and the connections continue.
    await responders.handover.list(!isRunning(this.files.order?.agentPid))
    for (const endMs = performance.now() + leaveWithinMs; performance.now() < endMs; await Bun.sleep(5)) {
      responders.step(performance.now())
      if (!responders.hasUnsentPages) break
    }
    responders.close()
    await Promise.all([responders.handover.removeRules(), this.#relays.stop()])
  }

  /** Returns when the last relayed connection has ended. */
  async retire(lock: Disposable): Promise<void> {
    this.files.write('report', { ...this.#reportNow(performance.now()), seats: this.#responders.seats })
    this.#responders.close()
    const isRelaying = this.#order.relays.length > 0
    if (isRelaying) this.#relays.order('drain')
    lock[Symbol.dispose]()
    // From now on, SIGTERM ends the process at once.
    process.removeAllListeners('SIGTERM')
    if (isRelaying) await this.#relays.ended
  }

  #followAgent(nowMs: number): void {
    const stamp = this.files.stampOf('order')
    const isTouched = stamp !== this.#stamp
    if (isTouched) {
      const order = this.files.order
      this.isOver = order === undefined
      this.#order = order ?? this.#order
      this.#stamp = stamp
      this.#touchedMs = nowMs
    }
    const before = this.#state
    this.#state = agentStateOf(isRunning(this.#order.agentPid), nowMs - this.#touchedMs)
    if (isTouched || this.#state !== before) this.#responders.apply(this.#order, this.#state, nowMs)
    // A predecessor may need a moment to free the relays' ports.
    const isRetrying = Boolean(this.#relays.report?.length) && nowMs < replaceWithinMs
    if (isTouched || isRetrying || nowMs >= this.#nextRenewalMs) this.#renew(nowMs)
    this.isOver ||= this.#state === 'abandoned' && !this.#responders.carriesConnections
  }

  #renew(nowMs: number): void {
    const { relays } = this.#order
    this.#nextRenewalMs = nowMs + renewMs
    this.#relays.order(relays.length > 0 ? relays : undefined, true)
  }

  #report(nowMs: number): void {
    if (nowMs >= this.#nextTouchMs) {
      this.#nextTouchMs = nowMs + touchMs
      if (!this.files.touch('report')) this.#reported = undefined
    }
    const report = this.#reportNow(nowMs)
    if (this.isOver || Bun.deepEquals(report, this.#reported)) return
    try {
      this.files.write('report', report)
      this.#reported = report
    } catch {
      // A full /run must not cost the addresses. The next check writes again.
    }
  }

  #reportNow(nowMs: number): ResponderReport {
    return { ...this.#identity, ...this.#responders.report(nowMs), relayErrors: this.#relays.report ?? [] }
  }
}

/** False also for a process that is stopped by a signal, or is a zombie. */
function isRunning(pid: number | undefined): boolean {
  try {
    return pid !== undefined && !/\) [TtZX] [^)]*$/.test(readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1'))
  } catch {
    // It has exited.
    return false
  }
}
