import { expect, spyOn, test } from 'bun:test'
import { RouteNetlink } from '../../../network/netlink/route.ts'
import { OnLinkHosts } from './hosts.ts'

test('a neighbour that was left out while the interface was down is looked up again', () => {
  using links = spyOn(RouteNetlink.prototype, 'links').mockReturnValue([])
  const hosts = new OnLinkHosts()
  expect(hosts.of({ partner: '192.168.2.3' })).toEqual({})
  hosts.of({ partner: '192.168.2.3' })
  expect(links).toHaveBeenCalledTimes(2)
})
