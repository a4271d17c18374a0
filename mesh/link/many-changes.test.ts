import { expect, jest, test } from 'bun:test'
import { systemClock } from '../clock/clock.ts'
import { silentLogger } from '../logger/logger.ts'
import { openLinks } from './open-links.ts'

test('watchers are not called for each of a flood of changes, but see the last one', async () => {
  const links = await openLinks({
    self: 'self',
    transports: [],
    clock: systemClock,
    random: () => 0,
    log: silentLogger,
  })
  const peers = Array.from({ length: 100 }, (_, at) => `peer ${at}`)
  const markAbsent = (count: number) =>
    links.setPlan({ standing: new Set(), absent: new Set(peers.slice(0, count)), relays: [] })
  jest.useFakeTimers()
  try {
    markAbsent(0)
    links.setPeers(new Map(peers.map((peer) => [peer, { udp: [], webSocket: [] }])))
    const seen: number[] = []
    links.onChange(() => seen.push(links.status().filter(({ state }) => state === 'connecting').length))
    for (let count = 1; count <= peers.length; count++) markAbsent(count)
    jest.advanceTimersByTime(50)
    expect(seen.length).toBeLessThan(40)
    expect([seen[0], seen.at(-1)]).toEqual([1, peers.length])
  } finally {
    jest.useRealTimers()
    await links.close()
  }
})
