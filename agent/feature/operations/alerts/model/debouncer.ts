import { type ActiveAlert, isSameAlert, publicFields, type TrackedAlert } from './alert.ts'
import { mayBeUnlisted } from './report.ts'

/** The alerts to open (`wrong`) and to resolve (`over`), named as in the webhook's JSON. */
export interface AlertChanges {
  wrong: TrackedAlert[]
  over: TrackedAlert[]
}

interface Observation {
  active: readonly ActiveAlert[]
  /** The alerts that the receiver has been sent and that are not resolved. */
  open: readonly TrackedAlert[]
  /** Members without a complete report: their alerts are not resolved. */
  uncertain: readonly string[]
  /** By id: how long an alert's cause is known to have lasted. It counts when the alert is first observed. */
  lastedMs?: ReadonlyMap<string, number>
  /** Monotonic. */
  nowMs: number
}

/** A receiver whose delay is at most this, the default, is notified of a failing health check at once. */
const promptMs = 60_000
/** Added to the receiver's delay for a changed diagnosis, because a server that boots passes through several states. */
const revisionMs = 60_000

/** Finds the changes that one receiver must be notified of, once they have lasted for its delay. Pure. */
export class Debouncer {
  #sinceMs = new Map<string, number>()
  #observed = new Set<string>()

  /** Undefined while nothing is due. An alert that is acknowledged after it was sent stays open until it clears. */
  due({ active, open, uncertain, lastedMs, nowMs }: Observation, afterMs: number): AlertChanges | undefined {
    const isCleared = (sent: TrackedAlert) =>
      !active.some((alert) => isSameAlert(alert, sent)) &&
      !sent.nodes.some((node) => uncertain.includes(node)) &&
      !mayBeUnlisted(sent, active)
    const isRevised = ({ id, title, isDiagnosis }: ActiveAlert) =>
      isDiagnosis && open.some((sent) => sent.id === id && sent.title !== undefined && sent.title !== title)
    // A warning with two stages, such as a volume that is nearly full and then full. Incidents have their own rule.
    const isEscalated = (alert: ActiveAlert) =>
      alert.severity === 'critical' &&
      alert.title === undefined &&
      open.some((sent) => sent.id === alert.id && sent.code === alert.code && sent.severity === 'warning')
    const isNew = (alert: ActiveAlert) => !open.some((sent) => isSameAlert(alert, sent))
    const changes = {
      wrong: active.filter((alert) => !alert.isMuted && (isNew(alert) || isRevised(alert) || isEscalated(alert))),
      over: open.filter(isCleared),
    }
    const revised = new Map(changes.wrong.filter(isRevised).map(({ id, title }) => [id, title]))
    const keyOf = (kind: string, id: string) => kind + id + (revised.get(id) ?? '')
    const keys = Object.entries(changes).flatMap(([kind, alerts]) => alerts.map(({ id }) => keyOf(kind, id)))
    // The last node to return from a cut-off site was observed as a part of that incident, and gets the whole delay.
    const fresh = changes.wrong.filter(({ id }) => !this.#observed.has(id))
    this.#observed = new Set(active.map(({ id }) => id))
    const beganMs = new Map(fresh.map(({ id }) => [`wrong${id}`, nowMs - (lastedMs?.get(id) ?? 0)]))
    for (const id of revised.keys()) beganMs.set(keyOf('wrong', id), nowMs + revisionMs)
    this.#sinceMs = new Map(keys.map((key) => [key, this.#sinceMs.get(key) ?? beganMs.get(key) ?? nowMs]))
    const prompt = changes.wrong.filter(({ isConfirmed, isLoss }) => isLoss || (isConfirmed && afterMs <= promptMs))
    const ageMs = (key: string) =>
      prompt.some(({ id }) => key === `wrong${id}`) ? afterMs : nowMs - this.#sinceMs.get(key)!
    if (!keys.some((key) => ageMs(key) >= afterMs)) return undefined
    // One cause shows on some nodes later than on others, so changes that are half due go into the same notification.
    const included = (kind: keyof AlertChanges) =>
      changes[kind].filter(({ id }) => ageMs(keyOf(kind, id)) >= afterMs / 2).map(publicFields)
    return { wrong: included('wrong'), over: included('over') }
  }
}
