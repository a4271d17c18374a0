/** Random faults and writes on a toy site. The toy nodes check their hooks, revisions and stores as they go. */
import { expect, jest } from 'bun:test'
import { Random } from '../../../test/random/random.ts'
import { StoreError } from '../../store/store.ts'
import { inFakeTime } from './fake-time.ts'
import { sleep, until } from './sleep.ts'
import { put, type ToyNode, ToySite, text } from './toy-site.ts'

export async function simulate(seed: number): Promise<void> {
  await inFakeTime(seed, () => new Simulation(seed).run()).catch((error: Error) => {
    throw new Error(`seed ${seed}: ${error.message}`, { cause: error })
  })
}

class Simulation {
  readonly #random: Random
  readonly #site: ToySite
  /** How often each key must end up on main. Writes with an unknown outcome are left out. */
  readonly #expected = new Map<string, number>()
  readonly #revisions = new Set<number>()
  /** The highest acknowledged value of each opening's counter. */
  readonly #counters = new Map<string, number>()
  readonly #increments = new Set<string>()
  readonly #onOneDisk: string[] = []
  readonly #requests: Promise<unknown>[] = []

  constructor(seed: number) {
    this.#random = new Random(seed)
    this.#site = new ToySite(this.#random.integer(1, 4))
  }

  async run(): Promise<void> {
    const [random, site] = [this.#random, this.#site]
    const { nodes } = site
    site.mergeStepMs = random.pick([5, 500])
    site.network.maxDelayMs = random.pick([2, 2, 200])
    site.setLine(false)
    for (const node of nodes) await node.start()
    nodes[0]!.branch!.suspect(true)
    await sleep(5000)
    for (let round = 0; round < 24; round++) {
      for (let count = 0; count < 3; count++) this.#request(random.pick(nodes))
      await sleep(random.pick([1, 5, 20, 400]))
      await this.#fault(random.pick(nodes))
      await sleep(random.below(random.pick([100, 3000, 6000, 15_000])))
    }
    await this.#converge()
    await Promise.all(this.#requests)
    expect(site.violations).toEqual([])
    expect([...this.#expected].filter(([key, times]) => site.timesMerged(key) !== times)).toEqual([])
    expect(new Set(site.log.map(({ key }) => key)).size).toBe(site.log.length)
    expect(nodes.flatMap(({ disk }) => [...disk.files.keys()].filter((name) => name !== 'opening'))).toEqual([])
    await sleep(10_000)
    // Only the toy main's own timers are left.
    expect(jest.getTimerCount()).toBe(nodes.length)
  }

  async #converge(): Promise<void> {
    const [random, site] = [this.#random, this.#site]
    const { nodes } = site
    site.network.reaches = () => true
    if (nodes.length > 1 && random.chance(0.3)) {
      // One node is destroyed.
      nodes.splice(random.below(nodes.length), 1)[0]!.crash()
      await Promise.all(this.#requests)
      for (const key of this.#onOneDisk) this.#expected.delete(key)
    }
    for (const node of nodes) {
      Object.assign(node.disk, { isFull: false, maxDelayMs: 10 })
      if (!node.branch) await node.start()
    }
    if (random.chance(0.5)) {
      site.setLine(false)
      const isUnited = ({ branch }: ToyNode) =>
        branch!.status.phase === 'open' && branch!.status.members.length === nodes.length
      await until('one opening', () => nodes.every(isUnited), 90_000)
    }
    site.setLine(true)
    await sleep(4000)
    await until('all on main', () => nodes.every(({ branch }) => branch!.status.phase === 'main'), 400_000)
  }

  async #fault(node: ToyNode): Promise<void> {
    const [random, site] = [this.#random, this.#site]
    const restart = () => (node.branch ? undefined : node.start())
    const split = (chance: number) => {
      const broken = new Set(
        site.nodes.flatMap((a) => site.nodes.map((b) => a.key + b.key)).filter(() => random.chance(chance)),
      )
      site.network.reaches = (from, to) => !broken.has(from + to)
    }
    await random.pick<() => unknown>([
      () => node.crash(),
      () => {
        node.crash()
        return restart()
      },
      restart,
      restart,
      () => split(0.4),
      () => split(0),
      () => site.setLine(true),
      () => site.setLine(false),
      () => site.setLine(false),
      () => node.setLine(!node.hasLine),
      () => node.branch?.suspect(true),
      () => site.log.push({ key: `w/main-${site.log.length}` }),
      () => Object.assign(node.disk, { isFull: random.chance(0.3), maxDelayMs: random.pick([10, 10, 500, 7000]) }),
    ])()
  }

  #request(node: ToyNode): void {
    if (!node.opening) return
    const done = this.#random.chance(0.5) ? this.#write(node) : this.#increment(node)
    this.#requests.push(done.catch((error) => error instanceof StoreError || this.#site.violations.push(error.stack)))
  }

  async #write({ opening }: ToyNode): Promise<void> {
    const key = `w/${this.#requests.length}`
    const { revision } = await opening!.store.commit(put(key)).catch((error: StoreError) => {
      if (error.code !== 'Unknown') this.#expected.set(key, 0)
      throw error
    })
    expect(this.#revisions.has(revision)).toBe(false)
    this.#revisions.add(revision)
    this.#expected.set(key, 1)
    if (opening!.disksOf(revision) === 1) this.#onOneDisk.push(key)
  }

  /** In a linearizable opening, no read misses an acknowledged increment, and no two increments give the same value. */
  async #increment(node: ToyNode): Promise<void> {
    const { id, store } = node.opening!
    const acknowledged = this.#counters.get(id) ?? 0
    await store.barrier()
    const entry = await store.get('counter')
    const next = Number(text(entry?.value)) + 1
    expect(next).toBeGreaterThan(acknowledged)
    await store.commit(
      put('counter', `${next}`, { preconditions: [{ key: 'counter', revision: entry?.revision ?? 0 }] }),
    )
    expect(this.#increments.has(`${id} ${next}`)).toBe(false)
    this.#increments.add(`${id} ${next}`)
    this.#counters.set(id, Math.max(next, this.#counters.get(id) ?? 0))
  }
}
