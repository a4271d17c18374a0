import { expect, test } from 'bun:test'
import { silentLogger } from '../logger/logger.ts'
import { joinCluster } from './join.ts'

test('a join that has to wait reports its reason', async () => {
  const ending = new AbortController()
  const joining = joinCluster({
    token: { clusterKey: '01'.repeat(32), secret: '02'.repeat(32), endpoints: { members: [], rendezvous: [] } },
    nodeKey: {} as never,
    name: 'second',
    replace: false,
    diallers: [{ dial: () => Promise.reject(new Error('no route to host')) }],
    log: silentLogger,
    signal: ending.signal,
    firstPauseMs: 1,
    retrying: (reason) => ending.abort(reason),
  })
  expect(await joining.catch(String)).toContain('no route to host')
})
