import { expect, test } from 'bun:test'
import { nextRefresh, type RefreshEvent, type RefreshTransition, type VolumeRefresh } from './volume-refresh.ts'

const unscheduled: VolumeRefresh = { state: 'unscheduled' }
const outdated: VolumeRefresh = { state: 'outdated' }
const at = (atMs: number): VolumeRefresh => ({ state: 'scheduled', atMs })

const changed: RefreshEvent = { type: 'sourceChanged' }
const failed: RefreshEvent = { type: 'setUpFailed' }
const running: RefreshEvent = { type: 'running', nowMs: 100, nextAtMs: 160 }

test.each<[string, VolumeRefresh, RefreshEvent, RefreshTransition]>([
  ['new volumes wait for the first periodic refresh', unscheduled, running, { next: at(160) }],
  ['a refresh that is not due keeps its time', at(101), running, { next: at(101) }],
  ['a refresh that is due runs', at(100), running, { next: at(160), action: 'refresh' }],
  ['outdated volumes are refreshed at once', outdated, running, { next: at(160), action: 'refresh' }],
  ['a change during the set-up is remembered', unscheduled, changed, { next: outdated }],
  ['a change replaces the periodic refresh', at(160), changed, { next: outdated }],
  ['two changes need one refresh', outdated, changed, { next: outdated }],
  ['a change ends the back-off of a failed set-up', outdated, failed, { next: unscheduled, action: 'retrySetUp' }],
  ['a failed set-up keeps its back-off without a change', unscheduled, failed, { next: unscheduled }],
  ['a periodic refresh does not end the back-off', at(100), failed, { next: at(100) }],
])('%s', (_, current, event, expected) => {
  expect(nextRefresh(current, event)).toEqual(expected)
})
