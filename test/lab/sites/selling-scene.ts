/** A till keeps selling while the shop's line is cut and the database's server loses power. */
import assert from 'node:assert/strict'
import type { Server } from '../server.ts'
import type { Till } from './till.ts'

export type Report = (step: string, output?: string) => void

export interface SellingOptions {
  /** Called between the cut and the power failure. */
  whileCut?(): Promise<unknown>
  /** Called when the till responds again, with or without its database. */
  afterTill?(survivor: Server): Promise<unknown>
  report: Report
}

export interface Sales {
  victim: Server
  confirmed: number
  /** Attempts for which the till got no confirmation. */
  failed: number
  figures: string
}

export const secondsSince = (startMs: number): number => Math.round((performance.now() - startMs) / 1000)

/** Needs an installed till. Leaves the line up, and both servers on. Throws if one confirmed order is missing. */
export async function playSellingScene(till: Till, { report, whileCut, afterTill }: SellingOptions): Promise<Sales> {
  const { shop } = till
  await using customers = till.keepSelling()
  const { primary, standby } = await till.roles(shop.office)
  const pods = (server: Server) => shop.kubectl(server, 'get', 'pods', '-o', 'wide')
  report('the till sells, and records each order that PostgreSQL confirms', await pods(shop.office))

  await shop.cutLine()
  report("the shop's internet line is cut")
  const soldBeforeCut = till.sold.size
  await whileCut?.()
  await till.untilSold(40)
  report(`${till.sold.size - soldBeforeCut} orders later, ${primary.name} loses power; it runs the database`)
  const offMs = performance.now()
  await shop.powerOff(primary)
  await shop.until('the till responds', async () => Boolean(await till.request(standby, '/')))
  const tillSeconds = secondsSince(offMs)
  report(
    `the till runs on ${standby.name}; the database waits until ${primary.name} has certainly stopped, to prevent two writers`,
  )
  await afterTill?.(standby)
  await till.untilSold(1)
  const sellsSeconds = secondsSince(offMs)
  await shop.until('the pods are ready', async () => (await till.containers(standby)).length === 2)
  report(`the till sells again ${sellsSeconds} s after the power cut, with the line still down`, await pods(standby))

  const containers = await till.containers(standby)
  const returnMs = performance.now()
  await shop.restoreLine()
  await shop.untilState(standby, 'connected')
  await shop.until('head office sees the same containers', async () =>
    Bun.deepEquals(await till.containers(shop.office), containers),
  )
  const mergeSeconds = secondsSince(returnMs)
  report(`the line has returned, and head office saw the new pods after ${mergeSeconds} s`)
  await shop.powerOn(primary)
  await till.untilMirrorCurrent()
  await till.untilSold(1)
  report(`${primary.name} has power again, and has caught up as the volume's mirror`)

  await customers[Symbol.asyncDispose]()
  const confirmed = till.sold.size
  const lost = await till.takeLost(standby)
  assert.equal(lost.length, 0, `orders confirmed: ${confirmed}; missing from the database: ${lost.length}`)
  return {
    victim: primary,
    confirmed,
    failed: customers.failed,
    figures:
      `till after ${tillSeconds} s, database after ${sellsSeconds} s, merged after ${mergeSeconds} s, ` +
      `none of ${confirmed} confirmed orders missing`,
  }
}
