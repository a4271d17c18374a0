import type { VolumeMode } from '../../../../../../api/object/volume-kind.ts'
import { expectPrediction, predict } from './prediction.ts'
import type { Server } from './server.ts'
import type { Shop } from './shop.ts'
import type { History } from './simulation.ts'

/** What the client sees. The manual defines these. */
export type Result = 'continues' | 'pauses' | 'moves' | 'fails over' | 'waits' | 'two writers'

export interface Scene extends Pick<History, 'shapes' | 'lease'> {
  /** A mode without a result is not simulated. */
  result: Result | Partial<Record<VolumeMode, Result>>
  /** Time and loss must be within what `skein site check` predicts for the primary's death. */
  isPredicted?: boolean
  /** The former pod may still run beside its successor. */
  mayOverlap?: boolean
  act(cast: { shop: Shop; primary: Server; standby: Server }): unknown
}

export const resultsOf = ({ result }: Scene): Partial<Record<VolumeMode, Result>> =>
  typeof result === 'string' ? { copied: result, mirrored: result } : result

/** Longer than any wait for a rebooting primary, or for a pod's default toleration. */
const patienceSeconds = 420

export function historyOf(scene: Scene, mode: VolumeMode): History {
  const expected = resultsOf(scene)[mode]
  const run = async (shop: Shop) => {
    const { client, world } = shop
    await shop.deploy()
    await shop.wait(0, 10)
    const { primary, standby } = shop
    const prediction = scene.isPredicted && (await predict(shop, { failure: 'death', node: primary.name }))
    client.reset()
    client.allowsTwoWriters = expected === 'two writers' || scene.mayOverlap === true
    await scene.act({ shop, primary, standby })
    if (prediction) await expectPrediction(shop, prediction)
    await shop.until(70, () => client.observed.moves > 0)
    // Waiting takes most of the CPU time, so only some seeds wait it out.
    await shop.until(expected === 'waits' && world.random.chance(0.75) ? 30 : patienceSeconds, () => client.isServed)
    await shop.wait(2)
    const result = observedResult(shop)
    // A failover may happen to lose nothing.
    if (result !== expected && !(result === 'moves' && expected === 'fails over'))
      world.fail('the documented result', `${result} instead of ${expected}: ${JSON.stringify(client.observed)}`)
    client.reset()
    await shop.heal()
    if (client.observed.lostSeconds > 0 && expected !== 'two writers')
      world.fail('a repair loses nothing', `${client.observed.lostSeconds} s`)
  }
  return { shapes: { ...scene.shapes, mode: [mode] }, lease: scene.lease, run }
}

function observedResult({ client: { observed, isServed } }: Shop): Result {
  if (observed.hadTwoWriters) return 'two writers'
  if (!isServed) return 'waits'
  if (observed.lostSeconds > 0) return 'fails over'
  if (observed.moves > 0) return 'moves'
  return observed.outageSeconds > 1 ? 'pauses' : 'continues'
}
