/** A series of power cuts. Each one hits the recovery from the previous one, or the mirror after that recovery. */
import type { Random } from '../../random/random.ts'
import type { Volume } from './volume.ts'

const targets = ['primary', 'standby', 'both'] as const

export interface Cut {
  target: (typeof targets)[number]
  /** `resync`: the standby is current, and the primary holds its requests. `catch-up`: the primary writes alone meanwhile. */
  moment: 'in-sync' | 'resync' | 'catch-up'
}

/** Every target at every moment, and twice while in sync. */
export const allCuts: Cut[] = targets.flatMap((target) =>
  (['in-sync', 'in-sync', 'resync', 'catch-up'] as const).map((moment) => ({ target, moment })),
)

/** Returns the moment that the cut has hit, which is `in-sync` if a resync was too quick. */
export async function recoverAndCut(volume: Volume, { target, moment }: Cut, random: Random): Promise<Cut['moment']> {
  // A standby that has lost its cache is the harder case.
  const failsOver = !volume.primary.isOn && volume.isStandbyCurrent && random.chance(0.8)
  await volume.powerOn()
  await (failsOver ? volume.failOver() : volume.openPrimary())
  const goesAlone = !volume.isStandbyCurrent || moment === 'catch-up' || (moment === 'in-sync' && random.chance(0.5))
  if (goesAlone) {
    await volume.outdateStandby()
    await volume.startWorkloads()
    await volume.untilProgress()
  }
  await volume.connect()
  if (moment === 'in-sync') {
    await volume.untilInSync()
    await volume.startWorkloads()
    await volume.untilProgress()
  }
  await Bun.sleep(random.below(moment === 'in-sync' ? 300 : 40))
  const isInSync = (await volume.primary.call('status'))?.link === 'in-sync'
  const { primary, standby } = volume
  await volume.cutPower(target === 'both' ? [primary, standby] : [target === 'primary' ? primary : standby])
  return isInSync ? 'in-sync' : goesAlone ? 'catch-up' : 'resync'
}
