/** Histories with one kind of trouble each, in which stronger invariants hold than under arbitrary faults. */
import { maxSurgeOf } from '../../../../../control/controller/deployment/replica-sets.ts'
import { uidOf } from '../../../../../control/object/meta.ts'
import { cut, heal, interruptMerge, judgedCutOff, opened, restartAgent } from './faults.ts'
import { appOf, createStatefulPod, createWorkload, deploymentOf, imageOf, type Workload } from './objects.ts'
import type { Site, World } from './world.ts'
import { addKey, append, create, revokeBob, scale, setImage, writeOnBranch, writeOnMain } from './writers.ts'

/** The cluster is healed and checked afterwards. */
export type Scenario = (world: World, shop: Site) => Promise<void>

const rolling = [undefined, undefined, { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }]

/** Starts the Deployment `web`, and waits until it runs. */
export async function deploy(world: World, shop: Site, fixed: Partial<Workload> = {}): Promise<Workload> {
  const { random } = world
  const site = random.pick([undefined, undefined, undefined, shop.name, 'office'])
  const strategy = random.pick([...rolling, { type: 'Recreate' }])
  const workload = { name: 'web', replicas: random.integer(1, 4), site, strategy, ...fixed }
  await createWorkload(world, workload)
  if (random.chance(0.3)) await createStatefulPod(random.pick(shop.hosts))
  await heal(world)
  await world.wait(1000, 10_000)
  return workload
}

export const cutsAlone: Scenario = async (world, shop) => {
  const { random } = world
  await deploy(world, shop)
  world.containers.forbid('a cut starts and stops no container', () => true)
  for (let round = random.integer(1, 3); round > 0; round--) {
    const site = random.pick(world.sites)
    cut(world, site)
    // The longest cuts outlast the default toleration.
    await (round === 1 && random.chance(0.25) ? world.wait(365_000, 380_000) : world.wait(1000, 70_000))
    if (random.chance(0.2)) await world.electLeader()
    if (random.chance(0.4)) await restartAgent(random.pick(site.hosts))
    world.setLine(site, true)
    // Main then hears one node of the site well before another.
    if (random.chance(0.4)) await restartAgent(random.pick(site.hosts))
    await world.wait(500, 25_000)
  }
}

export const cutWhileScaling: Scenario = async (world, shop) => {
  const workload = await deploy(world, shop)
  const replicas = workload.replicas + world.random.integer(1, 2)
  const allow = world.containers.forbid(
    'a cut doubles no replica',
    ({ type }) => type === 'stopped' || world.containers.running('web').length > replicas,
  )
  await writeOnMain(world, scale(replicas))
  await world.wait(1)
  cut(world, shop)
  await opened(world, shop)
  await world.wait(5000, 40_000)
  // The shop starts the missing pods that are confined to it. Main has bound its own to the shop, and they start after the cut.
  if (workload.site === shop.name) allow()
}

export const rolloutsOnBothSides: Scenario = async (world, shop) => {
  const { random, containers } = world
  const workload = await deploy(world, shop)
  for (const site of world.sites) cut(world, site)
  for (const site of world.sites) await Promise.all([opened(world, site), judgedCutOff(world, site)])
  const most = workload.replicas + (1 + world.sites.length) * maxSurgeOf(deploymentOf(workload))
  containers.limit("a cut allows only each side's surge", 'web', most)
  if (workload.strategy?.type === 'Recreate') {
    containers.forbid('Recreate waits', () => new Set(containers.running('web').map(imageOf)).size > 1)
  }
  if (random.chance(0.7)) await writeOnMain(world, setImage)
  for (const site of world.sites) if (random.chance(0.7)) await writeOnBranch(random.pick(site.hosts), setImage)
  await world.wait(0, 15_000)
}

/** The main scene: the line is cut, a server may die, and people in the shop make changes. Main is not changed. */
export const changesInTheShop: Scenario = async (world, shop) => {
  const { random, containers } = world
  const { replicas, site } = await deploy(world, shop, { strategy: random.pick(rolling) })
  let [share, image, created] = [containers.running('web', shop.hosts).length, 'first', 0]
  cut(world, shop)
  await world.wait(0, 30_000)
  const dead = shop.hosts.length > 1 && random.chance(0.5) ? random.pick(shop.hosts) : undefined
  dead?.cutPower()
  await opened(world, shop)
  const host = random.pick(shop.hosts.filter(({ agent }) => agent))
  await writeOnBranch(host, append)
  if (random.chance(0.6)) image = (await writeOnBranch(host, setImage))?.token ?? image
  if (site !== 'office' && random.chance(0.3) && (await writeOnBranch(host, scale(replicas + 1)))) share++
  if (random.chance(0.3) && (await writeOnBranch(host, create({ name: 'new', replicas: 1 })))) created++
  await world.eventually('a cut-off site runs its share', 60_000, () => {
    const images = containers.running('web', shop.hosts).map(imageOf)
    const isRight =
      images.length === share && images.every((one) => one === image) && containers.running('new').length === created
    return isRight ? undefined : `[${images}] instead of ${share} of ${image}`
  })
  await world.wait(2000, 30_000)
  const running = new Set(shop.hosts.flatMap((one) => [...one.containers.keys()]))
  const total = containers.running('web').length
  // A dead server that returns before the merge keeps its pods, beside their replacements.
  const wasSurplus = () => dead?.hasPower && containers.running('web').length >= total
  containers.forbid(
    'a merge stops only surplus in the site',
    ({ type, pod }) => type === 'stopped' && running.has(uidOf(pod)) && !wasSurplus(),
  )
  if (random.chance(0.4) && (await interruptMerge(world, shop, () => cut(world, shop)))) {
    await opened(world, shop)
    await writeOnBranch(host, append)
  }
  if (!shop.isLineUp) world.setLine(shop, true)
  if (dead) await world.wait(0, 40_000)
  await heal(world)
  for (const { message } of world.ledger.conflicts) world.fail('an unchanged main takes all changes', message)
}

export const blackout: Scenario = async (world, shop) => {
  await deploy(world, shop)
  world.containers.forbid('a blackout moves no pod', ({ type }) => type !== 'restarted')
  if (world.random.chance(0.5)) cut(world, shop)
  await world.wait(0, 30_000)
  for (const host of shop.hosts) host.cutPower()
  for (const host of world.random.sample(shop.hosts, 3)) {
    await world.wait(1000, 55_000)
    host.start()
  }
}

export const pulledCable: Scenario = async (world, shop) => {
  await deploy(world, shop)
  const isolated = world.random.pick(shop.hosts)
  isolated.setCable(false)
  const allow = world.containers.forbid('a node without a cable changes nothing', ({ host }) => host === isolated)
  await world.wait(20_000, 70_000)
  allow()
}

/** Each half evicts the other's pods, and has no room to replace them. */
export const splitSite: Scenario = async (world, shop) => {
  await deploy(world, shop, { site: shop.name, replicas: shop.hosts.length, hasHostPort: true })
  world.containers.forbid('an unconfirmed eviction does not count', ({ pod }) => appOf(pod) === 'web')
  cut(world, shop)
  const host = world.random.pick(shop.hosts)
  host.setSplitOff(true)
  await world.wait(30_000, 60_000)
  host.setSplitOff(false)
  if (world.random.chance(0.5)) await world.wait(0, 20_000)
}

export const revokedPermission: Scenario = async (world, shop) => {
  const { random } = world
  await deploy(world, shop, { strategy: undefined })
  cut(world, shop)
  await opened(world, shop)
  const host = random.pick(shop.hosts)
  const primary = world.hosts.get(host.agent!.opening!.primary)!
  const removesNode = shop.hosts.length > 1 && random.chance(0.3)
  if (!removesNode) await revokeBob(world)
  for (const edit of random.sample([setImage, append, addKey('disjoint')], 2)) await writeOnBranch(host, edit, 'bob')
  await world.wait(0, 5000)
  if (!removesNode) {
    if (random.chance(0.5)) return restartAgent(primary)
    // One half merges the change. The other half starts more of its pods, and merges them later.
    host.setSplitOff(true)
    world.setLine(shop, true)
    return world.wait(0, 40_000)
  }
  for (const write of world.ledger.writes.values()) write.isForbidden = true
  primary.isDestroyed = primary.isRemoved = true
  primary.cutPower()
  await world.wait(0, 30_000)
}
