import { expect, test } from 'bun:test'
import type { Client } from '../../../../api/client/client.ts'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import { namespaces, pods } from '../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { StatusWriter } from './status-writer.ts'

test('a status that was made while the one before was on its way does not date the same things anew', async () => {
  const store = new MemoryStore({ clock })
  const api = await startLocalApi({ store, clock, log, peer: 'a' })
  const client = api.client('alice')
  await client.resource(namespaces).create({ metadata: { name: 'shop' } })
  const pod = await client
    .resource(pods, 'shop')
    .create({ metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } })
  const readyAt = (time: string) => ({
    startTime: time,
    conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: time }],
  })
  const writer = new StatusWriter(client, pod, log)
  writer.write(readyAt('2026-01-01T00:00:01Z'))
  writer.write(readyAt('2026-01-01T00:00:02Z'))
  await writer.flushed()
  await api.stop()
  expect(writer.pod.status).toMatchObject(readyAt('2026-01-01T00:00:01Z'))
})

test("main's object replaces a branch's despite its lower revision, but does not cancel a termination", () => {
  const deletionTimestamp = '2026-01-01T00:00:00Z'
  const writer = new StatusWriter(
    {} as Client,
    { metadata: { resourceVersion: `${2 ** 52 + 1}`, deletionTimestamp } },
    log,
  )
  writer.observe({ metadata: { resourceVersion: '7' } })
  writer.observe({ metadata: { resourceVersion: '6' } })
  expect(writer.pod.metadata).toEqual({ resourceVersion: '7', deletionTimestamp })
})
