import type { KubernetesObject } from '../../object/object.ts'

export type EventType = 'Normal' | 'Warning'

/** An event to record, with upstream's field names. */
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

/** Records events and never fails: events are informational, and nobody waits for them. */
export interface EventSink {
  record(happening: EventInput): void
}
