import { expect, test } from 'bun:test'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { AutonomyLevel } from './level.ts'

test('the first autonomous namespace raises the level, once no node lags', async () => {
  let isWanted = false
  let lagging = [{ id: 'till', isOlder: true }]
  const status = { role: 'leader' as const, featureLevel: 3 }
  const requireLevel = async (wanted: number) => {
    if (lagging.length === 0) status.featureLevel = wanted
    return lagging
  }
  const level = new AutonomyLevel({
    consensus: { status, requireLevel },
    nameOf: (key) => key,
    isWanted: () => isWanted,
    changed() {},
    log: silentLogger,
  })
  const state = async () => {
    await level.reconciler.runNow()
    return [level.isEnabled, status.featureLevel, ...level.warnings.map(({ remedy }) => remedy)]
  }
  expect(await state()).toEqual([false, 3])
  isWanted = true
  expect(await state()).toEqual([false, 3, 'upgrade till'])
  lagging = []
  expect(await state()).toEqual([true, 4])
  await level.reconciler.stop()
})
