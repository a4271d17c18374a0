import { cut, interruptMerge, opened } from './faults.ts'
import type { Host } from './host.ts'
import { deploy, type Scenario } from './scenarios.ts'
import type { World } from './world.ts'
import {
  addKey,
  append,
  create,
  deletePodOnBranch,
  type Edit,
  recreateShared,
  revokeBob,
  scale,
  setImage,
  writeOnBranch,
  writeOnMain,
} from './writers.ts'

/** Any faults in any order, with writers on all sides. */
export const chaos: Scenario = async (world, shop) => {
  const { random } = world
  await deploy(world, shop)
  for (const site of world.sites) cut(world, site)
  if (random.chance(0.8)) await opened(world, shop)
  for (let step = random.integer(3, 8); step > 0; step--) {
    const host = random.pick(random.pick(world.sites).hosts)
    if (random.chance(0.3)) await writeOnMain(world, random.chance(0.15) ? recreateShared : anyEdit(world))
    if (random.chance(0.08)) await revokeBob(world)
    if (random.chance(0.04)) await world.electLeader()
    const writes = Array.from({ length: random.integer(1, 3) }, () => {
      const at = random.pick(host.site.hosts)
      const written = random.chance(0.05)
        ? deletePodOnBranch(at)
        : writeOnBranch(at, anyEdit(world), random.pick(['alice', 'alice', 'bob']))
      return written.catch((error) => world.fail('no errors', String(error)))
    })
    // The fault strikes during the writes, right after the first response, or later.
    await Promise.race([world.wait(0, random.pick([20, 3000])), ...(random.chance(0.4) ? writes : [])])
    await anyFault(host)
    await world.wait(0, random.pick([1000, 10_000, 30_000]))
  }
}

function anyEdit({ random }: World): Edit {
  if (random.chance(0.8)) return random.pick([addKey('disjoint'), addKey('disjoint'), addKey('shared'), append])
  return random.pick([setImage, setImage, scale(random.integer(0, 4)), create({ name: 'new', replicas: 1 })])
}

async function anyFault(host: Host): Promise<unknown> {
  const { world, site } = host
  const { random } = world
  if (!host.agent && !host.isDestroyed) return host.start()
  if (host.isSplitOff && random.chance(0.6)) return host.setSplitOff(false)
  if (!host.hasCable && random.chance(0.6)) return host.setCable(true)
  if (site.isLineUp && random.chance(0.6)) return cut(world, site)
  const blackout = () => {
    for (const one of site.hosts) one.cutPower()
    random.pick(site.hosts).start()
  }
  const destroy = () => {
    // One disk of a site may be lost.
    host.isDestroyed ||= site.hosts.length > 1 && !site.hosts.some(({ isDestroyed }) => isDestroyed)
    host.cutPower()
  }
  return random.pick([
    () => world.setLine(site, true),
    () => interruptMerge(world, site, () => cut(world, site)),
    () => interruptMerge(world, site, (merger) => (random.chance(0.5) ? merger.cutPower() : merger.setSplitOff(true))),
    () => host.cutPower(),
    () => host.killAgent(),
    () => host.setSplitOff(true),
    () => host.setCable(false),
    random.pick([blackout, destroy]),
  ])()
}
