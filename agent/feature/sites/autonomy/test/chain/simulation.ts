import { EventRecorder } from '../../../../../../api/client/event/event-recorder.ts'
import { SiteSwitch } from '../../../../../../api/client/site-switch.ts'
import { VirtualTime } from '../../../../../control/test/virtual-time.ts'
import { createCluster } from '../simulator/objects.ts'
import type { Outcome } from '../simulator/simulation.ts'
import { SimulatedWorker } from '../simulator/worker.ts'
import { World } from '../simulator/world.ts'
import { enablePeerCalls } from './network.ts'
import { enableProcesses } from './process.ts'
import { type Shape, Shop } from './shop.ts'
import { enableWitness } from './witness.ts'

export interface History {
  /** The seed chooses among these, and among all values of the other properties. */
  shapes?: { [Key in keyof Shape]?: readonly Shape[Key][] } | undefined
  lease?: Shape['lease']
  run(shop: Shop, seed: number): Promise<void>
}

/** The same seed gives the same history. */
export async function simulate(
  seed: number,
  { shapes, lease, run }: History,
  print?: (line: string) => void,
): Promise<Outcome> {
  const time = new VirtualTime(seed)
  const world = new World(seed, time, print && ((line) => print(`${(time.monotonicMs() / 1000).toFixed(3)} ${line}`)))
  const { random } = world
  const shape: Shape = {
    mode: random.pick(shapes?.mode ?? ['copied', 'mirrored']),
    kind: random.pick(shapes?.kind ?? ['StatefulSet', 'Deployment']),
    thirdVote: random.pick(shapes?.thirdVote ?? ['cluster', 'witness', 'router', 'third server']),
    hasClockErrors: random.pick(shapes?.hasClockErrors ?? [false, true]),
    lease,
    size: shapes?.size && random.pick(shapes.size),
  }
  const shop = new Shop(world, shape)
  enableProcesses(time)
  enablePeerCalls(time)
  enableWitness(time, shop)
  time.replace(EventRecorder.prototype, 'record', () => {})
  try {
    world.api = await world.startApi(world.main, 'leader', world.logger('leader'))
    await createCluster(world)
    new SimulatedWorker(shop.office, new SiteSwitch(world.api.client))
    await shop.start()
    await run(shop, seed)
  } catch (error) {
    world.failure ??= `no errors: ${(error as Error).stack}`
  }
  world.counts['seconds simulated'] = Math.round(time.monotonicMs() / 1000)
  // Everything waits for a virtual timer by then, and is dropped with it.
  await Bun.sleep(1)
  time.restore()
  return { failure: world.failure && `${world.failure} ${JSON.stringify(shape)}`, counts: world.counts }
}
