import { expect, test } from 'bun:test'
import { routerIdOf } from './router-id.ts'

const routes = `wwan0\t00000000\t0108A8C0\t0003\t0\t0\t700\t00000000
eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000
eth0\t0001A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF
`
const arp = (mac: string) =>
  `192.168.8.1  0x1  0x2  02:00:00:00:00:09  *  wwan0\n192.168.1.1  0x1  0x2  ${mac}  *  eth0\n`

test('two networks with the same range differ by their preferred router', () => {
  expect(routerIdOf(routes, arp('02:00:00:00:00:01'))).not.toBe(routerIdOf(routes, arp('02:00:00:00:00:02')))
  expect(routerIdOf(routes, arp('00:00:00:00:00:00'))).toBeUndefined()
  expect(routerIdOf('', arp('02:00:00:00:00:01'))).toBeUndefined()
})
