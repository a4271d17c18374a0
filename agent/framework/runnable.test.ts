import { expect, test } from 'bun:test'
import type { Client } from '../../api/client/client.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import type { Leadership } from '../../mesh/raft/effects.ts'
import { Reconciler } from './reconciler.ts'
import { type OnLeader, startRunnable } from './runnable.ts'

async function onLeader(ready?: () => Promise<void>) {
  const events: string[] = []
  let listener: (leadership: Leadership) => Promise<void>
  const runnable: OnLeader = {
    runsOn: 'leader',
    log: silentLogger,
    client: { fenced: (term) => `client of term ${term}` as unknown as Client },
    start({ client, term }) {
      events.push(`start with ${client}`)
      return { ready, stop: () => Bun.sleep(1).then(() => void events.push(`stop ${term}`)) }
    },
  }
  const stop = await startRunnable(runnable, {
    follow: async (given) => {
      listener = given
    },
  })
  const become = (role: Leadership['role'], term: number) => listener({ role, term, leader: null })
  return { events, stop, become }
}

test("a leader's task runs in the terms that this node leads, one at a time, with a fenced client", async () => {
  const { events, stop, become } = await onLeader()
  await become('follower', 1)
  await become('leader', 2)
  await become('leader', 2)
  await become('follower', 3)
  expect(events.splice(0)).toEqual(['start with client of term 2', 'stop 2'])
  await become('leader', 4)
  await become('leader', 5)
  await stop()
  await become('leader', 6)
  expect(events).toEqual(['start with client of term 4', 'stop 4', 'start with client of term 5', 'stop 5'])
})

test('a task that failed to start is stopped with its term', async () => {
  const { events, become } = await onLeader(() => Promise.reject(new Error('refused')))
  await become('leader', 1)
  await become('follower', 2)
  expect(events).toEqual(['start with client of term 1', 'stop 1'])
})

test('a task that failed to start is restarted in the same term', async () => {
  const working = Promise.withResolvers<void>()
  const { events, stop, become } = await onLeader(async () => {
    if (events.length === 1) throw new Error('a write timed out')
    working.resolve()
  })
  await become('leader', 2)
  await working.promise
  expect(events).toEqual(['start with client of term 2', 'stop 2', 'start with client of term 2'])
  await stop()
})

test.each([
  ['every-node', true],
  ['one-node', false],
] as const)('stopping work on %s waits for its current run: %p', async (runsOn, waits) => {
  const [started, finish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const reconcile = () => {
    started.resolve()
    return finish.promise
  }
  const reconciler = new Reconciler({ reconcile, failed() {}, retry: 1 })
  const stop = await startRunnable({ runsOn, reconciler, firstDelayMs: 0 }, undefined)
  await started.promise
  const isWaiting = await Promise.race([stop().then(() => false), Bun.sleep(1).then(() => true)])
  finish.resolve()
  expect([isWaiting, reconciler.isStopped]).toEqual([waits, true])
})
