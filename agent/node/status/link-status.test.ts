import { expect, test } from 'bun:test'
import type { LinkStatus } from '../../../mesh/link/links.ts'
import { linesOf } from '../../../test/lab/warning-lines.ts'
import { linkWarnings, namedLinks } from './link-status.ts'

const [shop, home, stranger] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [string, string, string]
const names = new Map([
  [shop, 'shop'],
  [home, 'home'],
])
const link = (peer: string, more: Partial<LinkStatus> = {}): LinkStatus => ({
  peer,
  state: 'connected',
  way: 'udp',
  sentBytes: 0,
  receivedBytes: 0,
  wayChanges: 0,
  ...more,
})
const named = (links: LinkStatus[]) => namedLinks(links, (key) => names.get(key))

test('names stand for keys, in texts too', () => {
  const links = [
    link(shop, { way: 'relayed', via: `peer ${home}` }),
    link(home, { state: 'connecting', lastError: `through ${shop}: no answer` }),
    link(stranger),
  ]
  expect(named(links)).toMatchObject([
    { node: 'shop', via: 'peer home' },
    { node: 'home', lastError: 'through shop: no answer' },
    { node: 'cccccccc' },
  ])
})

test('a server that reaches nobody, and a link that keeps changing its transport', () => {
  const lost = { state: 'connecting' } as const
  expect(linesOf(linkWarnings([]))).toEqual([])
  expect(linesOf(linkWarnings(named([link(shop, { recentWayChanges: 2 }), link(home, lost)])))).toEqual([])
  expect(linesOf(linkWarnings(named([link(shop, lost)])))[0]).toStartWith('this server does not reach shop: ')
  expect(linesOf(linkWarnings(named([link(shop, lost), link(home, lost)])))[0]).toStartWith(
    'this server does not reach any of the 2 other nodes: ',
  )
  expect(linesOf(linkWarnings(named([link(shop, { recentWayChanges: 48 })])))).toEqual([
    'the link to shop keeps changing its transport, 48 times in 5 minutes: the network between the nodes is unstable, or one of them was short of CPU',
  ])
})

test('idle links do not hide that all open links are lost', () => {
  const idle = link(home, { isIdle: true })
  expect(linkWarnings(named([link(shop), idle]))).toEqual([])
  expect(linkWarnings(named([link(shop, { state: 'connecting' }), idle]))).toHaveLength(1)
})
