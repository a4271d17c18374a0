// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { EventSource, ObjectReference } from './core-v1.ts'
import type { ListMeta, ObjectMeta } from './meta-v1.ts'

/** Event is a report of an event somewhere in the cluster. */
export interface Event {
  apiVersion?: 'events.k8s.io/v1'
  kind?: 'Event'
  /** metadata is the standard object's metadata. */
  metadata?: ObjectMeta
  /** eventTime is the time when this Event was first observed. */
  eventTime: string
  /** series is data about the Event series this event represents or nil if it's a singleton Event. */
  series?: EventSeries
  /** reportingController is the name of the controller that emitted this Event, e.g. */
  reportingController?: string
  /** reportingInstance is the ID of the controller instance, e.g. */
  reportingInstance?: string
  /** action is what action was taken/failed regarding to the regarding object. */
  action?: string
  /** reason is why the action was taken. */
  reason?: string
  /** regarding contains the object this Event is about. */
  regarding?: ObjectReference
  /** related is the optional secondary object for more complex actions. */
  related?: ObjectReference
  /** note is a human-readable description of the status of this operation. */
  note?: string
  /** type is the type of this event (Normal, Warning), new types could be added in the future. */
  type?: string
  /** deprecatedSource is the deprecated field assuring backward compatibility with core.v1 Event type. */
  deprecatedSource?: EventSource
  /** deprecatedFirstTimestamp is the deprecated field assuring backward compatibility with core.v1 Event type. */
  deprecatedFirstTimestamp?: string
  /** deprecatedLastTimestamp is the deprecated field assuring backward compatibility with core.v1 Event type. */
  deprecatedLastTimestamp?: string
  /** deprecatedCount is the deprecated field assuring backward compatibility with core.v1 Event type. */
  deprecatedCount?: number
}

/** EventList is a list of Event objects. */
export interface EventList {
  apiVersion?: 'events.k8s.io/v1'
  kind?: 'EventList'
  /** metadata is the standard list metadata. */
  metadata?: ListMeta
  /** items is a list of schema objects. */
  items: Event[]
}

/** EventSeries contain information on series of events, i.e. */
export interface EventSeries {
  /** count is the number of occurrences in this series up to the last heartbeat time. */
  count: number
  /** lastObservedTime is the time when last Event from the series was seen before last heartbeat. */
  lastObservedTime: string
}
