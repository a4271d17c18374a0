import assert from 'node:assert/strict'
import type { LanTill } from '../lab/sites/lan-till.ts'

/** Waits until the till, which must keep selling, has sold more. Then checks that the database has every confirmed order. */
export async function untilSellsWithoutLoss(till: LanTill): Promise<void> {
  const before = till.sold.size
  await till.shop.until('the till sells', async () => till.sold.size >= before + 20)
  const lost = await till.shop.cluster.eventually('the orders can be read', () => till.takeLost(...till.servers))
  assert.deepEqual(lost, [], `${lost.length} confirmed orders are missing`)
}

/** Plays a scene while the till sells, and prints its longest pause. */
export async function whileSelling(till: LanTill, scene: () => Promise<void>): Promise<void> {
  const earlier = till.sold.size
  await using _customers = till.keepSelling()
  try {
    await untilSellsWithoutLoss(till)
    await scene()
    await untilSellsWithoutLoss(till)
  } catch (error) {
    console.error(await till.shop.describe())
    throw error
  }
  const times = [...till.sold.values()].slice(earlier)
  const pauseMs = Math.max(...times.slice(1).map((atMs, index) => atMs - times[index]!))
  console.log(`${times.length} orders confirmed, none lost; longest pause ${Math.round(pauseMs / 1000)} s`)
}
