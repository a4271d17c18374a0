import { expect, jest, test } from 'bun:test'
import { PassThrough } from 'node:stream'
import { silentLogger } from '../logger/logger.ts'
import { type JoinDialler, joinCluster } from './join.ts'

function firstReason(dial: JoinDialler['dial']): Promise<unknown> {
  const ending = new AbortController()
  const joining = joinCluster({
    token: { clusterKey: '01'.repeat(32), secret: '02'.repeat(32), endpoints: { members: [], rendezvous: [] } },
    nodeKey: {} as never,
    name: 'second',
    replace: false,
    diallers: [{ dial }],
    log: silentLogger,
    signal: ending.signal,
    firstPauseMs: 1,
    retrying: (reason) => ending.abort(reason),
  })
  return joining.catch(String)
}

test('a join that has to wait reports its reason', async () => {
  expect(await firstReason(() => Promise.reject(new Error('no route to host')))).toContain('no route to host')
})

test('a member that is too busy to respond does not make the token invalid', async () => {
  const silent = new PassThrough()
  const isRead = new Promise((resolve) => silent.once('resume', resolve))
  jest.useFakeTimers()
  const reason = firstReason(async () => silent as never)
  await isRead
  jest.advanceTimersByTime(15_000)
  jest.useRealTimers()
  expect(await reason).toBe('the other end does not respond')
})
