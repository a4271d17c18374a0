import { expect, test } from 'bun:test'
import { addressOf, parseCidr } from '../address/address.ts'
import type { Peer } from './peer.ts'
import { type PathContext, PeerPath } from './peer-path.ts'

const message = { endpoints: [{ address: '10.0.0.2', port: 1 }], offered: ['route', 'link'], wakes: 0 }
const node: Peer = { name: 'b', nodeAddress: addressOf('10.44.0.2'), podCidrs: [], outerAddresses: [] }

function pathOf(linkOf: () => object, metrics: () => object): PeerPath {
  const prober = { metrics, schedule: { sweep() {} }, restart() {}, round: () => 0 }
  return new PeerPath('b', 'b', false, {
    links: { linkOf, hold: () => () => {}, announce() {} },
    tunnel: { setPeer: () => prober, commit() {}, link: 9 },
    hasVxlan: true,
    underlay: () => ({ networks: [{ address: addressOf('10.0.0.1'), cidr: parseCidr('10.0.0.0/24'), link: 2 }] }),
    holdsEndpoints: () => true,
    idleAfterMs: 30_000,
  } as unknown as PathContext)
}

test('a new neighbour gets its route as soon as its Node appears', () => {
  const link = { status: {}, isLinked: true, sessionId: 1, heard: { keys: {}, message, sessionId: 1 } }
  const paths = [{ isAlive: true, address: '10.0.0.2', observed: { address: '10.0.0.1' } }]
  const path = pathOf(
    () => link,
    () => ({ paths }),
  )
  for (let nowMs = 0; nowMs < 4000; nowMs += 250) path.update(nowMs)
  path.setNode(node, 4000)
  path.update(4000)
  expect(path.transport?.kind).toBe('route')
})

test('a neighbour keeps its route while its agent restarts, and loses it if only the link returns', () => {
  let link = { status: {}, isLinked: true, sessionId: 1, heard: { keys: {}, message, sessionId: 1 } }
  let isAlive = true
  let isInnerAlive = false
  const paths = () => [{ isAlive, address: '10.0.0.2', observed: { address: '10.0.0.1' } }]
  const metrics = () => ({ paths: paths(), inner: { isAlive: isAlive || isInnerAlive, roundTripMs: 1 } })
  const path = pathOf(() => link, metrics)
  path.setNode(node, 0)
  let nowMs = 0
  const kinds = new Set<string | undefined>()
  const run = (durationMs: number) => {
    for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += 250) {
      path.update(nowMs)
      kinds.add(path.transport?.kind)
    }
  }
  const restart = (sessionId: number, offered = message.offered) => {
    isAlive = false
    link = { ...link, isLinked: false }
    run(2000)
    // The mesh starts before the pod network.
    link = { ...link, isLinked: true, sessionId }
    run(5000)
    link = { ...link, heard: { keys: {}, message: { ...message, offered }, sessionId } }
    run(500)
  }
  run(60_000)
  restart(2)
  isAlive = true
  run(10_000)
  expect([...kinds]).toEqual(['route'])
  // The link of a killed agent looks connected until it times out.
  isAlive = false
  run(8000)
  link = { ...link, isLinked: false }
  run(60_000)
  expect([...kinds]).toEqual(['route'])
  restart(3, ['link'])
  run(3500)
  expect(path.transport?.kind).toBe('link')
  // Once the link has carried probes, the route is known to be the part that failed.
  isInnerAlive = true
  run(5000)
  link = { ...link, isLinked: false }
  run(1000)
  expect(path.transport?.kind).toBe('link')
})

test.each([
  ['the link responds first', 0, 500, ['route']],
  ['the pings respond first', 500, 0, ['route']],
  ['only the link responds', 0, Number.POSITIVE_INFINITY, ['route', 'link']],
])('after a silence on all paths, %s', (_, linkAfterMs, pingsAfterMs, expected) => {
  let link = { status: {}, isLinked: true, sessionId: 1, heard: { keys: {}, message, sessionId: 1 } }
  let isAlive = true
  const paths = () => [{ isAlive, address: '10.0.0.2', observed: { address: '10.0.0.1' } }]
  const path = pathOf(
    () => link,
    () => ({ paths: paths(), inner: { isAlive, roundTripMs: 1 } }),
  )
  path.setNode(node, 0)
  const kinds = new Set<string | undefined>()
  const offer = (...offered: string[]) => {
    link = { ...link, isLinked: true, heard: { ...link.heard, message: { ...message, offered } } }
  }
  // A switch that restarts five times must not lengthen the time for which the route has to work again.
  for (let nowMs = 0; nowMs < 100_000; nowMs += 250) {
    const sinceReturnMs = (nowMs % 20_000) - 10_000
    if (sinceReturnMs === -6000) isAlive = false
    if (sinceReturnMs === -3000) link = { ...link, isLinked: false }
    if (sinceReturnMs === linkAfterMs) offer('link')
    if (sinceReturnMs === pingsAfterMs) isAlive = true
    if (sinceReturnMs === pingsAfterMs + 750) offer('route', 'link')
    path.update(nowMs)
    kinds.add(path.transport?.kind)
  }
  expect([...kinds]).toEqual(expected)
})
