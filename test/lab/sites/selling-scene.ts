/** The shop's line is cut, the database's server loses power, and the till sells again with its orders. */
import assert from 'node:assert/strict'
import type { Server } from '../server.ts'
import type { Till } from './till.ts'

export interface SellingOptions {
  /** Called between the cut and the power failure. */
  whileCut?(): Promise<unknown>
  /** Called when the till responds again, with or without its database. */
  afterTill?(survivor: Server): Promise<unknown>
  report?(step: string, output: string): void
}

export const secondsSince = (startMs: number): number => Math.round((performance.now() - startMs) / 1000)

/** Needs an installed till. Leaves the line up and the victim off. */
export async function playSellingScene(
  till: Till,
  options: SellingOptions = {},
): Promise<{ victim: Server; figures: string }> {
  const { shop } = till
  const { primary, standby } = await till.roles(shop.office)
  const show = async (step: string, server: Server) =>
    options.report?.(step, await shop.kubectl(server, 'get', 'pods', '-o', 'wide'))
  await show('a till and PostgreSQL run in a namespace that is bound to the shop', shop.office)

  await shop.cutLine()
  await options.whileCut?.()
  for (let count = 0; count < 10; count++) await till.untilSelling(standby)
  await till.untilCopied()
  const orders = till.sold.size
  const offMs = performance.now()
  await shop.powerOff(primary)
  await shop.until('the till responds', async () => Boolean(await till.request(standby, '/')))
  const tillSeconds = secondsSince(offMs)
  await options.afterTill?.(standby)
  await till.untilSelling(standby)
  const sellsSeconds = secondsSince(offMs)
  assert.deepEqual(await till.takeLost(standby), [], 'copied orders were lost')
  await shop.until('the pods are ready', async () => (await till.containers(standby)).length === 2)
  await show(
    `the line was cut and ${primary.name} lost power; after ${sellsSeconds} s the till sold again, with all ${orders} orders`,
    standby,
  )

  const containers = await till.containers(standby)
  const returnMs = performance.now()
  await shop.restoreLine()
  await shop.untilState(standby, 'connected')
  await shop.until('head office sees the same containers', async () =>
    Bun.deepEquals(await till.containers(shop.office), containers),
  )
  const mergeSeconds = secondsSince(returnMs)
  await till.untilSelling(standby)
  await show(`the line returned, and head office saw the pods after ${mergeSeconds} s`, shop.office)
  return {
    victim: primary,
    figures: `till after ${tillSeconds} s, database after ${sellsSeconds} s, merged after ${mergeSeconds} s`,
  }
}
