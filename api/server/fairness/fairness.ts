import type { Clock } from '../../../mesh/clock/clock.ts'
import { tooManyRequests } from '../../object/status.ts'
import type { UserInfo } from '../../object/user.ts'
import type { MetricSample } from '../../resource/metrics.ts'
import type { Registry } from '../../resource/registry.ts'
import type { RequestInfo } from '../request/request-info.ts'
import type { Seat } from '../request/seat.ts'
import { Configuration, type FlowTarget } from './configuration.ts'
import type { Refusal } from './counts.ts'
import { dump } from './dump.ts'
import { fairnessMetrics } from './metrics.ts'
import { RetryAfter } from './retry-after.ts'
import { type AcquireSlice, LevelSeat } from './seat.ts'
import type { ClassifiedRequest, FairTicket } from './ticket.ts'
import { TimeSlicer } from './time-slicer.ts'
import { costOf, estimateListSize, isLong, seatsFor } from './work-estimate.ts'

/** How long a request waits for its seat. Upstream: a quarter of the time that a request has. */
const patienceMs = 15_000
/** Who finds its queues full is held so long before it is told: some ask again at once. */
const holdMs = 1000
/** Of those that are held. */
const maxHeld = 5000
/** When nobody waits, the event loop has come round by then. */
const turnMs = 1

const nothing = () => {}

/**
 * Who is served, and when. A request waits in a queue of its flow until its priority level has seats for it, and then until it is its
 * turn on the one thread that all share; the pieces of a long answer take turns as well. What this process asks of itself never comes
 * here.
 */
export class Fairness {
  readonly configuration: Configuration
  readonly #registry: Registry
  readonly #clock: Clock
  readonly #slicer = new TimeSlicer()
  readonly #retryAfter = new Map<string, RetryAfter>()
  #turnAt = 0
  #isArmed = false
  #held = 0

  constructor(registry: Registry, clock: Clock) {
    this.#registry = registry
    this.#clock = clock
    this.configuration = new Configuration(registry)
  }

  placeFor(user: UserInfo, info: RequestInfo): FlowTarget {
    this.configuration.refresh(this.#clock.monotonicMs())
    return this.configuration.placeFor(user, info)
  }

  samples(): MetricSample[] {
    this.configuration.refresh(this.#clock.monotonicMs())
    return fairnessMetrics(this.configuration)
  }

  /** A page of `/debug/api_priority_and_fairness/`; undefined: there is none of this name. */
  page(name: string, withDetails: boolean): string | undefined {
    const offsetMs = this.#clock.nowMs() - this.#clock.monotonicMs()
    const timeOf = (ms: number) => new Date(ms + offsetMs).toISOString()
    return dump(this.configuration.levels, name, withDetails, timeOf)
  }

  /** Rejects with ApiError 429 when the queues are full, or nothing got free in time. Not a promise: it may go on now. */
  enter(visitor: ClassifiedRequest): Seat | Promise<Seat> {
    // From `placeFor`.
    const place = visitor.place as FlowTarget
    const { level, counts } = place
    const { info } = visitor
    const flow = place.flows.of(visitor.user, info)
    const objects = estimateListSize(info, () => this.#countOf(info))
    const seats = level.isExempt ? 1 : seatsFor(objects, level.widest)
    const arrivedMs = this.#clock.monotonicMs()
    const { hash } = flow
    const ticket: FairTicket = { hash, seats, level, place, flow, visitor, arrivedMs, beganMs: 0, begin: nothing }
    const owner = isLong(objects) ? flow.long : flow.short
    const sit = () => {
      counts.seat(ticket.seats)
      const seat = new LevelSeat(owner, owner.isLong ? this.#pacedTurn(ticket) : this.#turn, () => this.#leave(ticket))
      // Probes and administrators get through whatever goes on; long answers take turns even so.
      const turn = level.isExempt && !isLong(objects) ? undefined : this.#turn(owner, costOf(info, objects), false)
      return turn ? turn.then(() => seat) : seat
    }
    const { levels } = this.configuration
    return levels.enter(ticket, arrivedMs) === 'go' ? sit() : this.#wait(ticket).then(sit)
  }

  /** Until it has its seat. */
  async #wait(ticket: FairTicket): Promise<void> {
    const { place, level, visitor } = ticket
    if (!level.isWaiting(ticket) && !(await this.#hold(ticket))) {
      throw this.#refusal(place, level.queues ? 'queue-full' : 'concurrency-limit')
    }
    if (!level.isWaiting(ticket)) return
    const { signal } = visitor.request
    const { promise, resolve } = Promise.withResolvers<Refusal | undefined>()
    ticket.begin = () => resolve(undefined)
    const timer = setTimeout(() => resolve('time-out'), patienceMs)
    const abort = () => resolve('cancelled')
    signal.addEventListener('abort', abort, { once: true })
    if (signal.aborted) abort()
    place.counts.wait(ticket.seats)
    ticket.flow.pace.wait(this.#clock.monotonicMs())
    const why = await promise
    ticket.flow.pace.endWait()
    place.counts.endWait(ticket.seats, why === undefined, (this.#clock.monotonicMs() - ticket.arrivedMs) / 1000)
    clearTimeout(timer)
    signal.removeEventListener('abort', abort)
    if (why && level.giveUp(ticket, why === 'time-out' ? 'timedOut' : 'cancelled')) throw this.#refusal(place, why)
  }

  /** Slows a sender that waits for nothing. True: there is room for it by now. */
  async #hold(ticket: FairTicket): Promise<boolean> {
    if (!ticket.level.queues || this.#held >= maxHeld) return false
    this.#held++
    ticket.level.held++
    await Bun.sleep(holdMs)
    this.#held--
    ticket.level.held--
    return this.configuration.levels.enter(ticket, this.#clock.monotonicMs()) !== 'full'
  }

  #refusal({ level, counts }: FlowTarget, why: Refusal): Error {
    const retryAfter = this.#retryAfter.get(level.name) ?? new RetryAfter()
    this.#retryAfter.set(level.name, retryAfter)
    retryAfter.refuse(Math.floor(this.#clock.monotonicMs() / 1000))
    counts.refuse(why)
    level.rejected++
    return tooManyRequests('Too many requests, please try again later.', retryAfter.seconds)
  }

  #leave(ticket: FairTicket): void {
    const nowMs = this.#clock.monotonicMs()
    ticket.place.counts.leave(ticket.seats, ticket.visitor.info.verb, (nowMs - ticket.beganMs) / 1000)
    this.configuration.levels.finish(ticket, nowMs)
  }

  #countOf({ group, version, resource }: RequestInfo): number {
    const definition = this.#registry.find(group, version, resource)
    return definition ? this.#registry.cacheOf(definition).size : 0
  }

  #pacedTurn({ flow: { pace }, level }: FairTicket): AcquireSlice {
    return (owner, costUs, goesOn) => {
      // Where others wait for its seats, it is better done soon.
      const delayMs = level.waiting > pace.waiting ? 0 : pace.delayMs(costUs, this.#clock.monotonicMs())
      const turn = () => this.#turn(owner, costUs, goesOn)
      return delayMs > 0 ? Bun.sleep(delayMs).then(turn) : turn()
    }
  }

  #turn: AcquireSlice = (owner, costUs, goesOn) => {
    const nowMs = this.#clock.monotonicMs()
    if (this.#slicer.isIdle && nowMs - this.#turnAt > turnMs) {
      this.#turnAt = nowMs
      this.#slicer.next()
    }
    let go = () => {}
    if (this.#slicer.take(owner, costUs, goesOn, () => go())) return undefined
    this.#arm()
    return new Promise((resolve) => {
      go = resolve
    })
  }

  #arm(): void {
    if (this.#isArmed) return
    this.#isArmed = true
    setImmediate(() => {
      this.#isArmed = false
      this.#slicer.next()
      if (!this.#slicer.isIdle) this.#arm()
    })
  }
}
