import type { Pod, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ApiObject, keyOf, nameOf, withMetadata } from '../../object/meta.ts'
import { podCondition } from '../../object/pod.ts'
import type { ObjectKey } from '../../object/types.ts'

const annotation = 'endpoints.kubernetes.io/last-change-trigger-time'

/** Times of one service and, by name, of its pods. */
interface Seen {
  service: string
  pods: ReadonlyMap<string, string>
}

/**
 * Tracks the time of the change that triggered an endpoints update. Clients use it to measure propagation latency.
 * Source: k8s.io/endpointslice/util/trigger_time_tracker.go.
 */
export class TriggerTimes {
  readonly #seen = new Map<ObjectKey, Seen>()

  /**
   * The first change since the last call, which has to come with every sync; undefined when only such things changed
   * that have no time.
   */
  next(service: Service, pods: readonly Pod[]): string | undefined {
    const { creationTimestamp: created = '' } = service.metadata ?? {}
    const before = this.#seen.get(keyOf(service))
    const times = new Map<string, string>()
    for (const pod of pods) {
      const time = podCondition(pod, 'Ready')?.lastTransitionTime
      if (time) times.set(nameOf(pod), time)
    }
    this.#seen.set(keyOf(service), { service: created, pods: times })
    if (!before) return created
    let first = created > before.service ? created : undefined
    for (const [name, time] of times) {
      const isNew = time > (before.pods.get(name) ?? '')
      if (isNew && (first === undefined || time < first)) first = time
    }
    return first
  }

  forget(key: ObjectKey): void {
    this.#seen.delete(key)
  }
}

/** The object with the trigger time annotation. */
export function withTriggerTime<T extends ApiObject>(object: T, time: string | undefined): T {
  const { [annotation]: _, ...annotations } = object.metadata?.annotations ?? {}
  if (time) annotations[annotation] = time
  return withMetadata(object, { annotations: Object.keys(annotations).length > 0 ? annotations : undefined })
}

/** The object's annotations without the trigger time. */
export function withoutTriggerTime({ metadata }: ApiObject): Record<string, string> {
  const { [annotation]: _, ...annotations } = metadata?.annotations ?? {}
  return annotations
}
