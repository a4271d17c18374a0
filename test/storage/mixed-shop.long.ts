/** A protected database fails over between a server of the last release and one of this build, while the till sells. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFile, rm } from 'node:fs/promises'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { Shop } from '../lab/sites/shop.ts'
import { demoShop } from '../lab/sites/shop-demo.ts'
import { Till } from '../lab/sites/till.ts'

setDefaultTimeout(1_800_000)

let shop: Shop
let till: Till
let customers: AsyncDisposable | undefined
let older: Server
let newer: Server

beforeAll(async () => {
  shop = await Shop.open('mixed-shop', { ...demoShop, executable: await releaseExecutable() })
  till = new Till(shop)
  await shop.start()
  await till.install()
  customers = till.keepSelling()
  const roles = await till.roles(shop.office)
  older = roles.primary
  newer = roles.standby
})

afterAll(async () => {
  await customers?.[Symbol.asyncDispose]()
  await shop?.close()
})

async function switchTo(executable: string): Promise<void> {
  for (const server of [newer, shop.office]) {
    await server.end('SIGTERM')
    await rm(server.executable)
    await copyFile(executable, server.executable)
    await server.start()
    await server.ready()
  }
  await till.untilSold(10)
  expect(await till.takeLost(...shop.servers)).toEqual([])
}

async function failOver(from: Server, to: Server): Promise<void> {
  await shop.untilPaired('cluster')
  await till.untilCopied()
  const copiedAtMs = await till.copiedAtMs(to)
  await shop.powerOff(from)
  await till.untilSold(10)
  expect((await till.volume(to)).primary).toBe(to.name)
  expect((await till.takeLost(to)).filter((soldAtMs) => soldAtMs < copiedAtMs)).toEqual([])
  await shop.powerOn(from)
}

test('the standby and head office get this build', () => switchTo(builtExecutable))

test('this build takes over from the last release', () => failOver(older, newer))

test('the last release takes over from this build', () => failOver(newer, older))

test('after a rollback, the volume is still copied', async () => {
  await switchTo(await releaseExecutable())
  await till.untilCopied()
})
