import type { Client } from '../../../../../api/client/client.ts'
import { EventRecorder } from '../../../../../api/client/event/event-recorder.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { fieldManager } from '../model/classes.ts'
import type { Problem } from '../model/model.ts'
import type { Plan } from '../plan/plan.ts'
import { pacing } from '../watch/pacing.ts'
import type { WatchedObjects } from '../watch/watched-objects.ts'
import { Proxies } from './addresses.ts'
import { problemsOf } from './conditions.ts'
import { classWrites, serviceWrites, type Write } from './own-objects.ts'
import { Statuses } from './statuses.ts'

const writesAtOnce = 16
/** Events are kept for an hour. */
const repeatMs = 45 * 60_000

/** Writes a plan's statuses and events during one term of this node as the leader, with that term's fenced client. */
export class Reporter {
  readonly #client: Client
  readonly #clock: Clock
  readonly #objects: WatchedObjects
  readonly #events: EventRecorder
  readonly #reconciler: Reconciler
  #plan: Plan | undefined
  /** When each current problem was last recorded as an event. */
  #toldMs = new Map<string, number>()

  constructor({ client, clock, log }: { client: Client; clock: Clock; log: Logger }, objects: WatchedObjects) {
    this.#client = client
    this.#clock = clock
    this.#objects = objects
    this.#events = new EventRecorder(this.#client, clock, log)
    this.#reconciler = new Reconciler({
      ...pacing,
      reconcile: () => this.#round(this.#plan!),
      failed: ({ message }) => log.warn('failed to write some route statuses', { error: message }),
    })
  }

  report(plan: Plan | undefined): void {
    this.#plan = plan
    if (plan) this.#reconciler.wake()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#reconciler.stop(), this.#events.stop()])
  }

  async #round(plan: Plan): Promise<void> {
    const objects = this.#objects
    const proxies = new Proxies(objects)
    this.#tell(problemsOf(plan, proxies))
    const now = timestamp(this.#clock.nowMs())
    const statuses = new Statuses(plan, objects, proxies, now).due().map(
      ({ ref, object, status }): Write =>
        (client) => {
          const changed = JSON.parse(JSON.stringify({ ...object, status }))
          return client
            .resource(objects.served(ref), object.metadata?.namespace)
            .updateStatus(changed, { fieldManager })
        },
    )
    const writes = [...classWrites(plan, objects), ...serviceWrites(plan, objects, proxies), ...statuses]
    let failure: unknown
    const note = (error: unknown) => {
      // The concurrent change that caused such an error triggers the next round.
      if (!(['Conflict', 'NotFound', 'AlreadyExists'] as const).some((reason) => isReason(error, reason)))
        failure = error
    }
    for (let at = 0; at < writes.length && !this.#reconciler.isStopped; at += writesAtOnce) {
      await Promise.all(writes.slice(at, at + writesAtOnce).map((write) => write(this.#client).catch(note)))
    }
    if (failure) throw failure
  }

  #tell(problems: readonly Problem[]): void {
    const nowMs = this.#clock.monotonicMs()
    const told = new Map<string, number>()
    for (const problem of problems) {
      const key = `${problem.object.metadata?.uid} ${problem.message}`
      const lastMs = told.get(key) ?? this.#toldMs.get(key)
      const isDue = lastMs === undefined || nowMs - lastMs > repeatMs
      if (isDue) this.#events.record({ ...problem, type: 'Warning', component: fieldManager })
      told.set(key, isDue ? nowMs : lastMs)
    }
    this.#toldMs = told
  }
}
