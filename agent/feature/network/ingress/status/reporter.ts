import type { Client } from '../../../../../api/client/client.ts'
import { EventRecorder } from '../../../../../api/client/event/event-recorder.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { fieldManager } from '../model/classes.ts'
import type { Problem } from '../model/model.ts'
import { seenFrom } from '../model/site-view.ts'
import type { SitePlan, SitePlans } from '../plan/site-plans.ts'
import { pacing } from '../watch/pacing.ts'
import type { WatchedObjects } from '../watch/watched-objects.ts'
import { Proxies } from './addresses.ts'
import { problemsOf } from './conditions.ts'
import { classWrites, serviceRemovals, serviceWrites, type Write } from './own-objects.ts'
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
  #plans: SitePlans | undefined
  /** When each current problem was last recorded as an event. */
  #toldMs = new Map<string, number>()

  constructor({ client, clock, log }: { client: Client; clock: Clock; log: Logger }, objects: WatchedObjects) {
    this.#client = client
    this.#clock = clock
    this.#objects = objects
    this.#events = new EventRecorder(this.#client, clock, log)
    this.#reconciler = new Reconciler({
      ...pacing,
      reconcile: () => this.#round(this.#plans!),
      failed: ({ message }) => log.warn('failed to write some route statuses', { error: message }),
    })
  }

  report(plans: SitePlans | undefined): void {
    this.#plans = plans
    if (plans) this.#reconciler.wake()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#reconciler.stop(), this.#events.stop()])
  }

  #writesOf(sitePlan: SitePlan, proxies: Proxies): Write[] {
    const { site, plan, covers } = sitePlan
    const objects = this.#objects
    const now = timestamp(this.#clock.nowMs())
    const statuses = new Statuses(plan, seenFrom(site, objects), proxies, now)
      .due()
      .filter(({ object }) => covers(object))
      .map(
        ({ ref, object, status }): Write =>
          (client) => {
            const changed = JSON.parse(JSON.stringify({ ...object, status }))
            return client
              .resource(objects.served(ref), object.metadata?.namespace)
              .updateStatus(changed, { fieldManager })
          },
      )
    return [...classWrites(plan, objects), ...serviceWrites(sitePlan, objects, proxies), ...statuses]
  }

  async #round(plans: SitePlans): Promise<void> {
    const bySite: { writes: Write[]; problems: Problem[] }[] = []
    for (const one of plans) {
      const proxies = new Proxies(this.#objects, one.site)
      const problems = problemsOf(one.plan, proxies).filter(({ object }) => one.covers(object))
      bySite.push({ writes: this.#writesOf(one, proxies), problems })
      // Planning hundreds of sites must not block the leader.
      if (one.site) await new Promise(setImmediate)
      if (this.#reconciler.isStopped) return
    }
    // Gateways seem to be missing while their kind is listed again.
    await this.#objects.synced()
    this.#tell(bySite.flatMap(({ problems }) => problems))
    const writes = [...bySite.flatMap((one) => one.writes), ...serviceRemovals(this.#objects)]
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
