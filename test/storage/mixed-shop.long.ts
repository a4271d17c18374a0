/**
 * A protected shop upgrades from the last release while it sells, rolls back, upgrades again and confirms. A server loses power in
 * almost every phase.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { NodePhase, UpgradePhase } from '../../agent/feature/operations/upgrade/shared/kind.ts'
import { knownFeatureLevel, previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { featureLevelOf } from '../lab/feature-level.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { checksumOf, UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { hasTwoWriters, outcomeText } from './protection/outcome.ts'
import { ProtectedTill, setups } from './protection/protected-till.ts'
import { dieAnsweringArp } from './protection/scenes.ts'

setDefaultTimeout(900_000)

const previous = await releaseExecutable()
let next: string
let till: ProtectedTill
let upgrade: UpgradeScene
let isIntact = true

beforeAll(async () => {
  till = await ProtectedTill.start('mixed-shop', { ...setups.copied }, { executable: previous })
  upgrade = new UpgradeScene(till.shop.cluster)
  await upgrade.trust()
  next = await upgrade.release('next')
  await till.untilProtected()
})
afterAll(() => till?.close())

/** Only `failOver` may lose orders. */
function phase(title: string, play: () => Promise<void>): void {
  test(title, async () => {
    if (!isIntact) throw new Error('an earlier phase has failed')
    isIntact = false
    await play()
    await till.untilReplicated()
    expect(await till.customers.takeLost()).toEqual([])
    expect(hasTwoWriters(till.customers.sales)).toBe(false)
    isIntact = true
  })
}

/** Only the last release promotes a copy automatically. Every order that the standby's copy had must survive. */
async function failOver(): Promise<void> {
  const { primary, standby } = till.cast
  const copiedAtMs = await till.copiedAtMs(standby)
  const outcome = await till.failOver(async () => {
    await till.cutPower(primary)
    await till.shop.until('the copy is promoted', async () => {
      await Bun.sleep(3000)
      if ((await till.volume(standby)).primary === standby.name) return true
      return Boolean(await standby.ask('volumes', 'promote', 'retail/data-db-0', '--yes'))
    })
  })
  console.log(new Date().toISOString(), primary.name, outcomeText(outcome))
  const uncopied = till.customers.sales.filter(
    (sale) => sale.node === primary.name && sale.acknowledgedMs >= copiedAtMs,
  )
  expect(outcome.lostOrders).toBeLessThanOrEqual(uncopied.length)
  await till.repair()
}

const untilNode = (server: Server, wanted: NodePhase): Promise<unknown> =>
  upgrade.until(({ nodes }) => nodes.some(({ name, phase }) => name === server.name && phase === wanted))

const steer = (action: string): Promise<string> => upgrade.first.ask('upgrade', action)

async function expectToRun(executable: string, servers = till.shop.cluster.servers): Promise<void> {
  await till.shop.cluster.untilReady()
  expect(await upgrade.checksums(servers)).toEqual([await checksumOf(executable)])
}

/** A rollout does not wait for a server that is off. */
async function untilAllRun(goal: UpgradePhase, executable: string): Promise<void> {
  await upgrade.until(({ phase, nodes }) => phase === goal && nodes.every((node) => node.phase === 'Done'))
  await expectToRun(executable)
}

async function upgradeOnly(canary: Server, partner: Server): Promise<void> {
  await upgrade.start(next, '--canary', canary.name)
  await untilNode(canary, 'Trial')
  await steer('pause')
  await untilNode(canary, 'Done')
  await expectToRun(next, [canary])
  await expectToRun(previous, [partner])
  await till.untilReplicated()
}

phase('during the upgrade, this build takes over from the last release', async () => {
  await upgradeOnly(till.cast.standby, till.cast.primary)
  await failOver()
})

phase('the upgrade finishes although the standby loses power in its trial', async () => {
  const { standby } = till.cast
  const { version } = (await standby.status())!
  await steer('resume')
  await untilNode(standby, 'Trial')
  await till.shop.until('the candidate runs', async () => (await standby.status())!.version !== version)
  await till.cutPower(standby)
  await till.repair()
  await untilAllRun('Upgraded', next)
})

phase('before the confirmation, the shop fails over, and its data stays readable for the last release', async () => {
  await failOver()
  expect(await featureLevelOf(upgrade.first)).toBe(previousFeatureLevel)
})

phase('the rollback finishes although the primary loses power in its turn', async () => {
  await steer('rollback')
  await untilNode(till.cast.primary, 'Trial')
  await failOver()
  await untilAllRun('RolledBack', previous)
})

phase('during the second upgrade, the rolled-back server takes over from this build', async () => {
  await upgradeOnly(till.cast.primary, till.cast.standby)
  await failOver()
  await steer('resume')
  await untilAllRun('Upgraded', next)
})

phase('the confirmation adds the mirror, with one restart of the database', async () => {
  const before = till.customers.sales.length - 1
  await steer('confirm')
  till.setup.mode = 'mirrored'
  await till.untilProtected()
  expect(await featureLevelOf(upgrade.first)).toBe(knownFeatureLevel)
  expect(new Set(till.customers.sales.slice(before).map(({ startedMs }) => startedMs)).size).toBe(2)
  await expect(steer('rollback')).rejects.toThrow('confirmed')
})

phase('afterwards, a dead primary is replaced without loss, although it answers ARP', async () => {
  expect((await till.failOver((primary) => dieAnsweringArp(till, primary))).lostOrders).toBe(0)
  await till.repair()
})
