import type { KubernetesObject } from '../../object/object.ts'

export type EventType = 'Normal' | 'Warning'

/** One thing that happened to an object, in upstream's words. */
export interface EventInput {
  object: KubernetesObject
  /** The part of the object that it is about, e.g. `spec.containers{web}`. */
  fieldPath?: string
  type: EventType
  reason: string
  message: string
  /** Who says so, e.g. `deployment-controller`. */
  component: string
  /** The node on which it says so, where there is one on each. */
  host?: string
}

/** Takes happenings and never fails: events are hints, nobody waits for them. */
export interface EventSink {
  record(happening: EventInput): void
}
