import { expect, test } from 'bun:test'
import { EventCorrelator } from './event-correlator.ts'
import type { EventInput } from './event-sink.ts'

const beginMs = Date.parse('2026-01-01T00:00:00Z')
const minutes = (count: number) => beginMs + count * 60_000
const said = (name: string, message = 'it is here'): EventInput => ({
  object: { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default', uid: name } },
  type: 'Normal',
  reason: 'Pulled',
  message,
  component: 'kubelet',
})

test('what is said again after hours is the same event, with its first time and its last', () => {
  const correlator = new EventCorrelator()
  const first = correlator.correlate(said('web'), minutes(0))!
  expect(first.kind).toBe('create')
  expect(correlator.correlate(said('web'), minutes(180))).toMatchObject({
    kind: 'update',
    event: { ...first.event, count: 2, firstTimestamp: '2026-01-01T00:00:00Z', lastTimestamp: '2026-01-01T03:00:00Z' },
  })
})

test('after the burst a source is heard once in five minutes', () => {
  const correlator = new EventCorrelator()
  const heard = (at: number) => Array.from({ length: 40 }).filter(() => correlator.correlate(said('web'), minutes(at)))
  expect([0, 4, 5.1, 16, 1000].map((at) => heard(at).length)).toEqual([25, 0, 1, 2, 25])
})

test('messages are combined from the tenth that differs, until there is a pause of ten minutes', () => {
  const correlator = new EventCorrelator()
  const written = (message: string, at: number) =>
    correlator.correlate(said('web', message), minutes(at))!.event.message
  for (const message of '123456789999') expect(written(message, 0)).toBe(message)
  expect(written('a', 9)).toBe('(combined from similar events): a')
  expect(written('1', 18)).toBe('(combined from similar events): 1')
  expect(written('b', 29)).toBe('b')
})

test('of more than 4,096 events, the one that was not said longest is forgotten', () => {
  const correlator = new EventCorrelator()
  const count = (name: string) => correlator.correlate(said(name), minutes(0))!.event.count
  for (let at = 0; at < 4096; at++) count(`pod-${at}`)
  expect(['pod-0', 'new', 'pod-0', 'pod-2', 'pod-1', 'new'].map(count)).toEqual([2, 1, 3, 2, 1, 2])
})

test('a write that fails late does not take the event that has followed it', () => {
  const correlator = new EventCorrelator()
  const failed = correlator.correlate(said('web'), minutes(0))!
  correlator.forget(failed)
  const next = correlator.correlate(said('web'), minutes(0))!
  expect(next.event.metadata.name).not.toBe(failed.event.metadata.name!)
  correlator.forget(failed)
  expect(correlator.correlate(said('web'), minutes(0))!.event).toMatchObject({
    metadata: next.event.metadata,
    count: 2,
  })
})
