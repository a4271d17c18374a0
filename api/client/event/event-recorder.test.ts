import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { MemoryStore } from '../../../mesh/store/test/memory.ts'
import type { LocalApi } from '../../local/local-api.ts'
import { closeMemoryApi, openMemoryApi } from '../../local/test/memory-api.ts'
import { events, namespaces } from '../../schema/generated/resources.ts'
import type { Client } from '../client.ts'
import { EventRecorder } from './event-recorder.ts'
import type { EventInput } from './event-sink.ts'

let store: MemoryStore
let api: LocalApi
let client: Client

beforeEach(async () => {
  ;({ store, api, client } = await openMemoryApi())
})
afterEach(() => closeMemoryApi({ store, api, client }))

const metadata = { name: 'web', namespace: 'default', uid: '7' }
const pulled: EventInput = {
  object: { apiVersion: 'v1', kind: 'Pod', metadata },
  fieldPath: 'spec.containers{web}',
  type: 'Normal',
  reason: 'Pulled',
  message: 'it is here',
  component: 'kubelet',
  host: 'n1',
}

const written = async () => (await client.resource(events, 'default').list()).items

test('what is said again at once becomes one event with a count, told by whom and of which part', async () => {
  const recorder = new EventRecorder(client, systemClock, silentLogger)
  for (let count = 0; count < 5; count++) recorder.record(pulled)
  recorder.record({ ...pulled, fieldPath: 'spec.containers{log}' })
  await recorder.flushed()
  const [first, second, ...more] = (await written()).sort((one, other) => other.count! - one.count!)
  expect(more).toEqual([])
  expect(second).toMatchObject({ count: 1, involvedObject: { fieldPath: 'spec.containers{log}' } })
  expect(first).toMatchObject({
    count: 5,
    involvedObject: { kind: 'Pod', name: 'web', namespace: 'default', uid: '7', fieldPath: 'spec.containers{web}' },
    type: 'Normal',
    reason: 'Pulled',
    message: 'it is here',
    source: { component: 'kubelet', host: 'n1' },
    reportingComponent: 'kubelet',
    reportingInstance: 'n1',
  })
})

test('ten of one reason become one, and who says too much is not heard', async () => {
  const recorder = new EventRecorder(client, systemClock, silentLogger)
  for (let count = 0; count < 100; count++) recorder.record({ ...pulled, message: `try ${count}` })
  await recorder.flushed()
  const all = await written()
  // Nine as they are, and the other 16 of the burst of 25 as one.
  expect(all).toHaveLength(10)
  expect(all.map(({ count }) => count!).sort((one, other) => one - other)).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 1, 16])
  expect(all.find(({ count }) => count === 16)?.message).toBe('(combined from similar events): try 24')
})

test('an event that could not be written is a new one when it is said again', async () => {
  const recorder = new EventRecorder(client, systemClock, silentLogger)
  const elsewhere = { ...pulled, object: { ...pulled.object, metadata: { ...metadata, namespace: 'later' } } }
  recorder.record(elsewhere)
  await recorder.flushed()
  await client.resource(namespaces).create({ metadata: { name: 'later' } })
  recorder.record(elsewhere)
  await recorder.flushed()
  expect((await client.resource(events, 'later').list()).items).toMatchObject([{ count: 1 }])
})
