/** Scenes of a shop whose till keeps its orders in PostgreSQL, on a volume with default settings. */
import assert from 'node:assert/strict'
import { measureCluster } from '../lab/sites/idle-measurement.ts'
import { playSellingScene, secondsSince } from '../lab/sites/selling-scene.ts'
import { Till, tickingCronJob } from '../lab/sites/till.ts'
import { Random } from '../random/random.ts'
import type { SceneContext } from './scene.ts'

async function installed({ shop }: SceneContext): Promise<Till> {
  const till = new Till(shop)
  await till.install()
  await shop.untilPaired('cluster')
  return till
}

/** During a cut, first the primary dies, and then the standby. */
export async function playDeaths(context: SceneContext, useArbiter: () => Promise<void>): Promise<string> {
  const { shop, print, rest } = context
  const till = await installed(context)
  await useArbiter()
  const { victim, figures } = await playSellingScene(till, { report: print })
  print(figures)
  const containers = await till.containers(shop.office)
  await shop.untilPaired('')
  const { primary } = await till.roles(shop.office)
  await till.untilSelling(victim)
  await till.untilMirrorCurrent()
  await shop.cutLine()
  await shop.powerOff(victim)
  let [lastMs, pauseSeconds] = [performance.now(), 0]
  for (let count = 0; count < 45; count++) {
    await till.untilSelling(primary)
    pauseSeconds = Math.max(pauseSeconds, secondsSince(lastMs))
    await rest(1)
    lastMs = performance.now()
  }
  assert.deepEqual(await till.containers(primary), containers)
  assert.deepEqual(await till.takeLost(primary), [])
  return `primary dies: ${figures}; standby dies: longest pause ${pauseSeconds} s`
}

export function playDeathsWithWitness(context: SceneContext): Promise<string> {
  return playDeaths(context, () => context.shop.useWitness())
}

/** With the witness at head office, the database waits for one command. */
export async function playTakeover(context: SceneContext): Promise<string> {
  const { shop, print, rest } = context
  const till = await installed(context)
  let commandSeconds = 0
  const { victim, figures } = await playSellingScene(till, {
    report: print,
    whileCut: () => rest(70),
    async afterTill(survivor) {
      await rest(60)
      assert(!(await till.sell(survivor)), 'the database started without a quorum')
      const commandMs = performance.now()
      await survivor.ask('site', 'takeover', '--yes')
      await till.untilSelling(survivor)
      commandSeconds = secondsSince(commandMs)
    },
  })
  await shop.untilPaired('cluster')
  await till.untilSelling(victim)
  assert.deepEqual(await till.takeLost(victim), [])
  return `${figures}; the command took ${commandSeconds} s`
}

/** Both servers reboot during a cut. Later a server that has missed orders boots alone. */
export async function playReboots(context: SceneContext): Promise<string> {
  const { shop, print, rest } = context
  const till = await installed(context)
  await shop.useRouter()
  const { primary, standby } = await till.roles(shop.office)
  await shop.cutLine()
  await shop.untilState(standby, 'branch')
  await till.untilSelling(standby)
  await Promise.all(shop.servers.map((server) => shop.powerOff(server)))
  const bootMs = performance.now()
  await Promise.all(shop.servers.map((server) => shop.powerOn(server)))
  await till.untilSelling(standby)
  const figures = `sells ${secondsSince(bootMs)} s after both have booted`
  print(figures)
  await till.untilMirrorCurrent()
  await shop.powerOff(primary)
  await till.untilSelling(standby)
  await shop.powerOff(standby)
  await shop.powerOn(primary)
  for (let count = 0; count < 15; count++) {
    assert(!(await till.sell(primary)), 'the stale server sold')
    await rest(5)
  }
  await shop.powerOn(standby)
  await till.untilSelling(primary)
  assert.deepEqual(await till.takeLost(primary), [])
  return `${figures}; the stale server refused`
}

/** No container restarts, and each tick of a CronJob runs once, while `disturb` cuts the line. */
async function playTicks(context: SceneContext, disturb: () => Promise<void>): Promise<string> {
  const { shop, print, rest } = context
  const till = await installed(context)
  const server = shop.servers[0]!
  const containers = await till.containers(shop.office)
  await shop.create(tickingCronJob)
  const first = Math.ceil(Date.now() / 60_000)
  await rest(5)
  await disturb()
  for (const one of shop.servers) await shop.untilState(one, 'connected')
  const last = Math.floor(Date.now() / 60_000)
  await rest(60)
  const rows = await till.query(server, "select split_part(job, '-', 2), extract(epoch from at) from ticks order by 1")
  const ticks = rows
    .map((row) => row.split('|').map(Number) as [number, number])
    .filter(([minute]) => minute >= first && minute <= last)
  const delays = ticks.map(([minute, atSeconds]) => Math.round(atSeconds - minute * 60))
  print(`seconds after each tick: ${delays.join(' ')}`)
  assert.deepEqual(
    ticks.map(([minute]) => minute - first),
    [...Array(last - first + 1).keys()],
  )
  assert.deepEqual(await till.containers(shop.office), containers)
  return `no restart; ${ticks.length} ticks once each, at most ${Math.max(...delays)} s late`
}

export function playTicksInCut(context: SceneContext, seconds: number): Promise<string> {
  return playTicks(context, async () => {
    await context.shop.cutLine()
    await context.rest(seconds)
    await context.shop.restoreLine()
  })
}

export function playFlaps(context: SceneContext, flaps: number, seed: number): Promise<string> {
  const random = new Random(seed)
  return playTicks(context, async () => {
    for (let count = 0; count < flaps; count++) {
      await context.shop.cutLine()
      await context.rest(random.pick([2, 5, 10, 35]))
      await context.shop.restoreLine()
      await context.rest(random.pick([2, 5, 12, 30]))
    }
  })
}

export async function playIdle(context: SceneContext): Promise<string> {
  const { shop, rest } = context
  await installed(context)
  await rest(180)
  const { sites } = await measureCluster(shop.cluster, () => rest(600))
  return `${sites[1]!.mbPerDay.toFixed(1)} MB per day on the shop's uplink`
}
