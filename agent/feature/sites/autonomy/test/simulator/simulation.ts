import { EventRecorder } from '../../../../../../api/client/event/event-recorder.ts'
import { SiteSwitch } from '../../../../../../api/client/site-switch.ts'
import { VirtualTime } from '../../../../../control/test/virtual-time.ts'
import { branchRules } from '../../merge/branch-rules.ts'
import { chaos } from './chaos.ts'
import { heal } from './faults.ts'
import { sleep } from './main-store.ts'
import { createCluster } from './objects.ts'
import {
  blackout,
  changesInTheShop,
  cutsAlone,
  cutWhileScaling,
  pulledCable,
  revokedPermission,
  rolloutsOnBothSides,
  splitSite,
} from './scenarios.ts'
import { SimulatedWorker } from './worker.ts'
import { World } from './world.ts'

/** A seed's remainder selects the scenario. */
export const scenarios = [
  cutsAlone,
  cutWhileScaling,
  rolloutsOnBothSides,
  changesInTheShop,
  blackout,
  pulledCable,
  splitSite,
  revokedPermission,
  cutsAlone,
  changesInTheShop,
  chaos,
  chaos,
  chaos,
  chaos,
  chaos,
  chaos,
]

export interface Outcome {
  /** The first violated invariant. */
  failure: string | undefined
  counts: Record<string, number>
}

/** Runs one history. The same seed gives the same history. */
export async function simulate(
  seed: number,
  print?: (line: string) => void,
  scenario = scenarios[seed % scenarios.length]!,
): Promise<Outcome> {
  const time = new VirtualTime(seed)
  const world = new World(seed, time, print && ((line) => print(`${(time.monotonicMs() / 1000).toFixed(3)} ${line}`)))
  const { random } = world
  const office = world.addSite('office', 1, 0).hosts[0]!
  const shop = world.addSite('shop', random.pick([1, 2, 2, 2, 2, 3]), random.pick([5, 40, 300]))
  if ([chaos, rolloutsOnBothSides].includes(scenario) && random.chance(0.3)) world.addSite('depot', 1, 40)
  // Nothing reads Events, and they would be a third of all writes.
  const { record } = EventRecorder.prototype
  EventRecorder.prototype.record = () => {}
  const stops: (() => unknown)[] = []
  try {
    world.api = await world.startApi(world.main, 'leader', world.logger('leader'))
    await createCluster(world)
    const worker = new SimulatedWorker(office, new SiteSwitch(world.api.client))
    stops.push(
      () => worker.stop(),
      () => world.stopLeader?.(),
      world.api.stop,
    )
    await world.electLeader()
    for (const host of world.hosts.values()) host.stored = world.main.revision
    await scenario(world, shop)
    await heal(world)
    await world.wait(15_000)
    await heal(world)
    world.ledger.checkNoneLost()
    await mergeAgain(world)
  } catch (error) {
    world.failure ??= `no errors: ${(error as Error).stack}`
  }
  const outcome = { failure: world.failure && `${scenario.name}: ${world.failure}`, counts: { ...world.counts } }
  for (const host of world.hosts.values()) host.killAgent()
  for (const stop of stops) await stop()
  await sleep(1)
  EventRecorder.prototype.record = record
  time.restore()
  return outcome
}

async function mergeAgain(world: World): Promise<void> {
  const { main, api } = world
  const authorizer = { authorize: () => ({ allowed: true, reason: '' }) }
  const rules = branchRules({ registry: api.registry, authorizer, siteName: () => 'shop', isMember: () => true })
  const journals = world.journals.filter(({ holder }) => !holder.isDestroyed)
  const { revision } = main
  await rules.merge(journals, new AbortController().signal, () => {})
  const [changed] = main.batches[revision]?.events ?? []
  if (changed) world.fail('repeating a merge changes nothing', changed.key)
}
