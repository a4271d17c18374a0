import { expect, setDefaultTimeout, test } from 'bun:test'
import { randomLargeSite } from './scenes/large-site.ts'
import type { Shop } from './shop.ts'
import { simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

async function inSiteOf(size: number, act: (shop: Shop) => Promise<void>): Promise<void> {
  const shapes = { mode: ['copied'], thirdVote: ['third server'], hasClockErrors: [false], size: [size] } as const
  const { failure } = await simulate(0, { shapes, run: (shop) => shop.deploy().then(() => act(shop)) })
  expect(failure).toBeUndefined()
}

/** The datagrams that each guard sends in a second, in ascending order. */
async function datagramRates(shop: Shop): Promise<number[]> {
  for (const { sent } of shop.servers) sent.guardDatagrams = 0
  await shop.wait(10)
  return shop.servers.map(({ sent }) => sent.guardDatagrams / 10).sort((a, b) => a - b)
}

test('up to five guards challenge each other twice a second', () =>
  inSiteOf(5, async (shop) => expect(await datagramRates(shop)).toEqual(Array(5).fill(16))))

test('a guard without its agent challenges all peers, and they challenge it', () =>
  inSiteOf(8, async (shop) => {
    const { voters } = shop.primary.siteLogs!.own!.status
    shop.servers.find(({ name }) => !voters.includes(name))!.killAgent()
    await shop.wait(5)
    expect((await datagramRates(shop)).filter((rate) => rate === 28)).toHaveLength(4)
  }))

test("in a large site only the voters' guards send more, and a fence needs few writes", () =>
  inSiteOf(16, async (shop) => {
    expect((await datagramRates(shop)).filter((rate) => rate > 17)).toEqual([60, 60, 60])
    const { primary, standby, client } = shop
    const versionOfFence = () => standby.siteLogs!.own!.records.get(`fences/${primary.name}`)?.version
    primary.cutPower()
    await shop.until(60, versionOfFence)
    const first = versionOfFence()!
    expect(await shop.until(60, () => client.writer !== primary)).toBe(true)
    // Eight reports for each of two stages.
    expect(versionOfFence()! - first).toBeLessThan(24)
  }))

test.each([0, 1])('random faults, releases and members keep the invariants with seed %d', async (seed) => {
  expect((await simulate(seed, randomLargeSite)).failure).toBeUndefined()
})
