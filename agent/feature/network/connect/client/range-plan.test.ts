import { expect, test } from 'bun:test'
import { formatCidr, parseCidr } from '../../../../network/address/address.ts'
import { planRanges } from './range-plan.ts'

const plan = (routes: string[], excluded: string[] = []) =>
  planRanges(
    ['10.43.0.0/16', 'fd10:43::/112'],
    excluded.map(parseCidr),
    routes.map((one) => ({ destination: parseCidr(one), device: 'wlan0' })),
  )

test.each([
  ['0.0.0.0/0', 0, 0],
  ['0.0.0.0/1', 0, 0],
  ['192.168.1.0/24', 0, 0],
  ['10.0.0.0/8', 0, 1],
  ['10.43.0.0/16', 1, 0],
  ['10.43.7.0/24', 1, 0],
  ['fd10:43::/64', 0, 1],
  ['fd10:43::5/128', 1, 0],
])('the route %s gives %i conflicts and %i warnings', (route, conflicts, warnings) => {
  const found = plan([route])
  expect([found.conflicts.length, found.warnings.length]).toEqual([conflicts, warnings])
})

test('an excluded network is cut out of the ranges', () => {
  const { ranges, conflicts } = plan(['10.43.64.0/24'], ['10.43.64.0/18', 'fd00::/8'])
  expect([ranges.map(formatCidr), conflicts]).toEqual([['10.43.0.0/18', '10.43.128.0/17'], []])
})

test('a cluster cannot take the default route', () => {
  expect(() => planRanges(['0.0.0.0/0'], [], [])).toThrow('too wide')
})

test('a second client is told about the first', () => {
  const ranges = ['10.42.0.0/16', '10.43.0.0/16']
  const routes = ranges.map((one) => ({ destination: parseCidr(one), device: 'skc-77' }))
  expect(planRanges(ranges, [], routes).conflicts).toEqual([expect.stringContaining('skein connect (process 77)')])
})
