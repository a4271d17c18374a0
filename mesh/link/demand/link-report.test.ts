import { expect, test } from 'bun:test'
import { systemClock } from '../../clock/clock.ts'
import { LinkReport } from './link-report.ts'

test('reconnections count as path changes, unless the peer has restarted', () => {
  const report = new LinkReport('a'.repeat(64), systemClock)
  const counts = ['first', 'first', 'first', 'second', 'third', 'third'].map((process, path) => {
    report.unconnected({ isIdle: false, isReachable: false }, false)
    report.connected(path, { state: 'connected', way: 'udp' }, true, process)
    return report.status({ resentBytes: 0, wayChanges: 0 }).recentWayChanges
  })
  expect(counts).toEqual([0, 1, 2, 0, 0, 1])
})
