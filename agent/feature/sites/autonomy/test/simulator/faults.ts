/** Steps that the scenarios share. */
import { verdictOf } from '../../../../../../api/object/site.ts'
import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import type { Transaction } from '../../../../../../mesh/store/store.ts'
import type { Host } from './host.ts'
import { isMerge } from './store-checks.ts'
import type { Site, World } from './world.ts'

/** Each node may have received a part of what was on its way. */
export function cut(world: World, site: Site): void {
  for (const { agent, reachesMain } of site.hosts) {
    if (reachesMain) agent?.copy.advance(world.random.integer(agent.copy.revision, world.main.revision))
  }
  world.setLine(site, false)
}

/** Waits until the running nodes of a cut-off site are all in one opening. */
export function opened(world: World, site: Site): Promise<void> {
  return world.eventually('a cut-off site opens a branch', 40_000, () => {
    const running = site.hosts.filter(({ agent }) => agent)
    return running.find(({ agent }) => !agent?.branchApi || agent.opening?.members.length !== running.length)?.name
  })
}

export function judgedCutOff(world: World, site: Site): Promise<void> {
  const isUnjudged = ({ name }: Host) => verdictOf(world.api.registry.view().get(nodes, '', name)?.object) !== 'cut-off'
  return world.eventually('main notices a cut', 90_000, () => site.hosts.find(isUnjudged)?.name)
}

export async function restartAgent(host: Host): Promise<void> {
  host.killAgent()
  await host.world.wait(100, 25_000)
  host.start()
}

/** Restores the line, and causes the fault shortly after one of the merge's first transactions. Returns whether it came to that. */
export async function interruptMerge(world: World, site: Site, fault: (merger: Host) => void): Promise<boolean> {
  const { random, main } = world
  const merging = Promise.withResolvers<Host | undefined>()
  let left = random.integer(1, 3)
  const listener = (transaction: Transaction) => {
    const merger = site.hosts.find(({ name }) => name === transaction.author.peer)
    if (merger && isMerge(transaction) && --left === 0) merging.resolve(merger)
  }
  main.listeners.add(listener)
  setTimeout(merging.resolve, 25_000)
  world.setLine(site, true)
  const merger = await merging.promise
  main.listeners.delete(listener)
  if (!merger) return false
  if (random.chance(0.5)) await world.wait(0, 2 * site.latencyMs)
  world.note('merge interrupted', merger.name)
  fault(merger)
  return true
}

/** Ends all faults, and waits until the cluster is at rest. */
export async function heal(world: World): Promise<void> {
  for (const site of world.sites) {
    for (const host of site.hosts) {
      if (!host.hasCable) host.setCable(true)
      if (host.isSplitOff) host.setSplitOff(false)
      host.start()
    }
    if (!site.isLineUp) world.setLine(site, true)
  }
  await world.eventually('at rest', 900_000, () => world.containers.unrest())
}
