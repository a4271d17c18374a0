/**
 * Events are the same in both groups, and checked more strictly by the newer. Upstream:
 * pkg/apis/core/validation/events.go.
 */
import { isEqualJson } from '../../../object/json-value.ts'
import type { Event } from '../../generated/types/core-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { qualifiedName } from '../rule/format.ts'

const maxLength = 128
const maxNoteLength = 1024

export const validateEvent = (event: Event, errors: FieldErrors) =>
  validateAnyEvent(event, 'reportingComponent', errors)

export const validateStrictEvent = (event: Event, errors: FieldErrors) =>
  validateAnyEvent(event, 'reportingController', errors)

function validateAnyEvent(event: Event, reporterField: string, errors: FieldErrors): void {
  const { eventTime, reportingComponent: reporter = '', message = '' } = event
  const involved = event.involvedObject?.namespace ?? ''
  const namespace = event.metadata?.namespace ?? ''
  const mayBeOfCluster = namespace === 'default' || (eventTime !== undefined && namespace === 'kube-system')
  const isWrong = involved === '' ? !mayBeOfCluster : eventTime === undefined && involved !== namespace
  if (isWrong) errors.invalid('involvedObject.namespace', involved, 'does not match event.namespace')
  // Who sends a time of this kind knows the newer form of events, and is held to it.
  if (eventTime === undefined) return
  if (reporter === '') errors.required(reporterField)
  errors.invalidAll(reporterField, reporter, qualifiedName(reporter))
  for (const name of ['reportingInstance', 'action', 'reason'] as const) {
    const text = event[name] ?? ''
    if (text === '') errors.required(name)
    if (text.length > maxLength) errors.invalid(name, '', `can have at most ${maxLength} characters`)
  }
  if (message.length > maxNoteLength) errors.invalid('message', '', `can have at most ${maxNoteLength} characters`)
}

/** What the newer group does not take any longer. */
export function validateNewStrictEvent(event: Event, errors: FieldErrors): void {
  const { eventTime, type, source } = event
  validateSeries(event, errors)
  if (eventTime === undefined) errors.required('eventTime')
  if (type !== 'Normal' && type !== 'Warning') errors.invalid('type', '', `has invalid value: ${type ?? ''}`)
  for (const field of ['firstTimestamp', 'lastTimestamp', 'count'] as const) {
    if (event[field]) errors.invalid(field, '', 'needs to be unset')
  }
  if (source?.component || source?.host) errors.invalid('source', '', 'needs to be unset')
}

function validateSeries({ series }: Event, errors: FieldErrors): void {
  if (!series) return
  if ((series.count ?? 0) < 2) errors.invalid('series.count', '', 'should be at least 2')
  if (series.lastObservedTime === undefined) errors.required('series.lastObservedTime')
}

const kept = [
  'involvedObject',
  'reason',
  'message',
  'source',
  'firstTimestamp',
  'lastTimestamp',
  'count',
  'type',
  'eventTime',
  'action',
  'related',
  'reportingInstance',
] as const

/** Only its series goes on. */
export function validateStrictEventUpdate(event: Event, current: Event, errors: FieldErrors): void {
  if (!isEqualJson(event.series ?? null, current.series ?? null)) validateSeries(event, errors)
  const keep = (now: unknown, before: unknown, field: string) => {
    if (!isEqualJson(now ?? null, before ?? null)) errors.invalid(field, now ?? '', 'field is immutable')
  }
  for (const field of kept) keep(event[field as keyof Event], current[field as keyof Event], field)
  keep(event.reportingComponent, current.reportingComponent, 'reportingController')
}
