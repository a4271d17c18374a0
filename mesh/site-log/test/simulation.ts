/** Random faults while all servers increment one counter. */
import { expect } from 'bun:test'
import { Random } from '../../../test/random/random.ts'
import { inFakeTime } from '../../branch/test/fake-time.ts'
import { sleep } from '../../branch/test/sleep.ts'
import { StoreError } from '../../store/store.ts'
import { type ToyNode, ToySite } from './toy-site.ts'

/** @param size by default, the seed chooses one to four servers */
export async function simulate(seed: number, mutate?: (site: ToySite) => void, size?: number) {
  await inFakeTime(seed, () => run(new Random(seed), mutate, size)).catch((error: Error) => {
    throw new Error(`seed ${seed}: ${error.message}`, { cause: error })
  })
}

async function run(random: Random, mutate?: (site: ToySite) => void, size?: number) {
  const site = new ToySite(size ?? random.pick([1, 2, 2, 2, 2, 3, 4]))
  const { nodes } = site
  mutate?.(site)
  await site.found()
  const violations: string[] = []
  const acknowledged = new Set<number>()
  const padding = 'x'.repeat(random.pick([0, 20_000]))
  let highest = 0
  async function increment({ log, name }: ToyNode) {
    if (!log) return
    const before = highest
    await log.barrier()
    const { value: [count] = [0], version = 0 } = log.records.get<[number]>('counter') ?? {}
    if (count < before) violations.push(`${name} read ${count} after ${before}`)
    highest = Math.max(highest, count)
    await log.commit([{ key: 'counter', version, value: [count + 1, padding] }])
    if (acknowledged.has(count)) violations.push(`${count} was incremented twice`)
    acknowledged.add(count)
    highest = Math.max(highest, count + 1)
  }
  const request = (node: ToyNode) =>
    void increment(node).catch((error) => error instanceof StoreError || violations.push(String(error)))
  // Only now is it certain that another server can continue.
  if (nodes.length > 1 && random.chance(0.2)) {
    const node = random.pick(nodes)
    await increment(node)
    site.powerOff(node)
    node.disk.files.clear()
    await site.start(node)
    // A partner that stopped sooner would give its vote to the lost disk. That needs a takeover: see mesh/pair/DESIGN.md.
    await sleep(2000)
  }
  const ids = nodes.map(({ log }) => log!.id)
  site.maxDelayMs = random.pick([3, 50, 300])
  // Changes of the voters are short, so some faults are aimed at them.
  const voters = new Map<ToyNode, string | undefined>()
  site.changed = (node) => {
    const now = node.log?.status.voters.join()
    if (now !== voters.get(node) && random.chance(0.1)) site.reaches = () => false
    voters.set(node, now)
  }
  for (let round = 0; round < 24; round++) {
    nodes.forEach(request)
    await sleep(random.pick([1, 10, 30, 600]))
    await fault(site, random)
    await sleep(random.below(random.chance(0.03) ? 90_000 : random.pick([100, 3000, 12_000])))
  }
  expect(violations).toEqual([])
  site.changed = () => {}
  site.maxDelayMs = 3
  await repair(site)
  await sleep(15_000)
  await site.settled()
  for (const node of nodes) await increment(node)
  expect(violations).toEqual([])
  // A new ID would mean that two logs have contradicted each other.
  expect(nodes.map(({ log }) => log!.id)).toEqual(ids)
}

async function repair(site: ToySite) {
  site.reaches = () => true
  site.setLine(true)
  for (const node of site.nodes) {
    node.disk.isFull = false
    await site.start(node)
  }
}

function fault(site: ToySite, random: Random) {
  // Most servers of a large site have no vote, and their faults change little.
  const voters = site.nodes.filter(({ name, log }) => !log || log.status.voters.includes(name))
  const node = random.pick(site.nodes.length > 4 && voters.length > 0 && random.chance(0.7) ? voters : site.nodes)
  const split = (reaches: ToySite['reaches']) => () => Object.assign(site, { reaches })
  const reboot = () => {
    site.powerOff(node)
    return site.start(node)
  }
  return random.pick<() => unknown>([
    () => repair(site),
    () => repair(site),
    () => site.start(node),
    () => site.powerOff(node),
    reboot,
    () => site.shutDown(node),
    () => site.setLine(random.chance(0.5)),
    () => Object.assign(site, { holder: node.name }),
    () => Object.assign(node.disk, { isFull: random.chance(0.4), maxDelayMs: random.pick([10, 10, 300]) }),
    split(() => true),
    split(() => random.chance(0.7)),
    split((from) => from !== node.name),
    split((from, to) => from !== node.name && to !== node.name),
  ])()
}
