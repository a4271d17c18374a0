import { expect, test } from 'bun:test'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { AutonomyLevel } from './level.ts'

test('the first autonomous namespace raises the level, once no node lags', async () => {
  let isWanted = false
  let obstacle: string | undefined = 'upgrade till'
  const status = { featureLevel: 3 }
  const level = new AutonomyLevel({
    levels: {
      has: (wanted) => status.featureLevel >= wanted,
      async tryRaise(use) {
        if (!obstacle) status.featureLevel = use.level
        return obstacle
      },
    },
    isLeader: () => true,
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
  obstacle = undefined
  expect(await state()).toEqual([true, 4])
  await level.reconciler.stop()
})
