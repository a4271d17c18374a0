/** The real snapshots on a disk that reorders calls, and keeps any part of the unflushed changes in a power cut. */
import assert from 'node:assert/strict'
import { Random } from '../../../../test/random/random.ts'
import type { Area, AreaName, Disk } from '../areas.ts'
import { applyChanges, readWindow } from '../changes.ts'
import { type Point, Snapshots, windowChunks } from '../snapshots.ts'

const sizes = { chunkBytes: 64, blockBytes: 16, catalogBytes: 4096 }
const sectorBytes = 16
const maxChunks = 40

class SimulatedDisk {
  imageBytes = 20 * sizes.chunkBytes
  readonly cache = { image: new Uint8Array(maxChunks * sizes.chunkBytes), store: new Uint8Array(2 ** 15) }
  readonly #durable = structuredClone(this.cache)
  #unflushed: { area: AreaName; offset: number; bytes: Uint8Array }[] = []
  /** Replaced by a power cut, so that the calls of the dead process never end. */
  #steps: (() => void)[] = []

  constructor(private readonly random: Random) {}

  /** Runs disk calls until the work ends. Returns false if the steps run out first. */
  async run(work: Promise<unknown>, maxSteps = Infinity): Promise<boolean> {
    work.catch(() => {})
    for (let step = 0, idle = 0; Bun.peek.status(work) === 'pending' && step < maxSteps;) {
      for (let turn = 0; turn < 8; turn++) await null
      const [next] = this.#steps.splice(this.random.below(this.#steps.length || 1), 1)
      next?.()
      if (next) step++
      idle = next ? 0 : idle + 1
      assert(idle < 1000, 'the work hangs')
    }
    return Bun.peek.status(work) !== 'pending' && work.then(() => true)
  }

  cutPower(): void {
    this.#steps = []
    for (const { area, offset, bytes } of this.#unflushed.splice(0)) {
      const share = this.random.pick([0, 0.5, 1])
      for (let at = 0; at < bytes.length; at += sectorBytes)
        if (this.random.chance(share)) this.#durable[area].set(bytes.subarray(at, at + sectorBytes), offset + at)
    }
    for (const area of ['image', 'store'] as const) this.cache[area].set(this.#durable[area])
  }

  open(): Disk {
    const steps = this.#steps
    const call = <T>(effect: () => T): Promise<T> =>
      new Promise((resolve) =>
        steps.push(() => {
          const result = effect()
          steps.push(() => resolve(result))
        }),
      )
    const areaOf = (area: AreaName, size: () => number): Area => {
      const cache = this.cache[area]
      const write = (offset: number, bytes: Uint8Array): Promise<void> => {
        assert(offset + bytes.length <= size(), 'a write is inside its area')
        return call(() => {
          cache.set(bytes, offset)
          this.#unflushed.push({ area, offset, bytes: Uint8Array.from(bytes) })
        })
      }
      return {
        get sizeBytes() {
          return size()
        },
        write,
        read: (offset, into) => call(() => into.set(cache.subarray(offset, offset + into.length))),
        discard: (offset, length) => write(offset, new Uint8Array(length)),
        nextData: (offset) =>
          call(() => {
            let at = offset
            while (at < size() && cache[at] === 0) at++
            return Math.max(offset, at - (at % sectorBytes))
          }),
      }
    }
    return {
      image: areaOf('image', () => this.imageBytes),
      store: areaOf('store', () => 2 * sizes.catalogBytes + 4 * this.imageBytes),
      flush: () => {
        const covered = new Set(this.#unflushed)
        return call(() => {
          for (const one of this.#unflushed) if (covered.has(one)) this.#durable[one.area].set(one.bytes, one.offset)
          this.#unflushed = this.#unflushed.filter((one) => !covered.has(one))
        })
      },
    }
  }
}

export async function simulate(seed: number): Promise<{ cuts: number; refusals: number; transfers: number }> {
  const random = new Random(seed)
  const disk = new SimulatedDisk(random)
  const counts = { cuts: 0, refusals: 0, transfers: 0 }
  /** The content of each snapshot that exists or may exist. */
  const expected = new Map<string, Uint8Array>()
  /** The names whose creation or deletion has not ended. */
  const unsure = new Set<string>()
  let snapshots!: Snapshots
  let sweeping = Promise.resolve()
  let serial = 0

  async function open(): Promise<void> {
    snapshots = await Snapshots.open(disk.open(), sizes)
    const present = snapshots.describe().snapshots.map(({ name }) => name)
    for (const name of unsure) if (!present.includes(name)) expected.delete(name)
    unsure.clear()
    assert.deepEqual(present.sort(), [...expected.keys()].sort())
    sweeping = snapshots.sweep()
  }

  async function verify(name: string, offset = 0, length = disk.imageBytes): Promise<void> {
    const [wanted, bytes] = [expected.get(name)!, new Uint8Array(length)]
    const hasRead = await snapshots.read({ snapshot: name }, offset, bytes).then(
      () => true,
      (error) => (unsure.has(name) || !expected.has(name) ? false : Promise.reject(error)),
    )
    if (hasRead) assert.deepEqual(bytes, wanted.slice(offset, offset + length), `the content of ${name}`)
  }

  function someRange(): [number, number] {
    const blocks = disk.imageBytes / sizes.blockBytes
    const first = random.below(blocks)
    return [first * sizes.blockBytes, (1 + random.below(random.pick([1, blocks - first]))) * sizes.blockBytes]
  }

  async function tracked(name: string, work: Promise<void>): Promise<void> {
    unsure.add(name)
    await work
    unsure.delete(name)
  }

  async function remove(name: string): Promise<void> {
    await tracked(name, snapshots.delete(name))
    expected.delete(name)
  }

  async function take(): Promise<void> {
    const name = `s${++serial}`
    const [existing] = random.chance(0.2) ? expected.keys() : []
    expected.set(name, existing ? expected.get(existing)! : disk.cache.image.slice())
    await tracked(name, existing ? snapshots.link(existing, name, 0) : snapshots.take(name, 0)).catch((error) => {
      assert.match(error.message, /twice its size/)
      counts.refusals++
      expected.delete(name)
      unsure.delete(name)
    })
  }

  /** Writes, discards, reads of snapshots and a deletion, all at once. */
  function churn(): Promise<unknown> {
    const names = [...expected.keys()]
    const tasks = Array.from({ length: 1 + random.below(5) }, () => {
      const [offset, length] = someRange()
      if (names.length > 0 && random.chance(0.3)) return verify(random.pick(names), offset, length)
      if (random.chance(0.2)) return snapshots.discard(offset, length)
      return snapshots.write(offset, new Uint8Array(length).fill(1 + random.below(3)))
    })
    return Promise.all([...tasks, random.chance(names.length / 25) && remove(random.pick(names))])
  }

  /** The changes between two states turn the first into the second, and their digests add up. */
  async function transfer(): Promise<void> {
    const points: Point[] = ['empty', 'present', ...expected.keys().map((snapshot) => ({ snapshot }))]
    const [base, target] = [random.pick(points), random.pick(points)]
    const digestOf = async (from: Point, to: Point, apply?: (bytes: Uint8Array) => Promise<void>): Promise<bigint> => {
      const buffer = (): Uint8Array => new Uint8Array(windowChunks * sizes.chunkBytes)
      let digest = 0n
      for (let offset: number | undefined = 0; offset !== undefined;) {
        const window = await readWindow(snapshots, { from, to, offset }, [buffer(), buffer()])
        digest ^= BigInt(`0x${window.digest}`)
        offset = window.nextOffset
        await apply?.(window.bytes)
      }
      return digest
    }
    assert.equal((await digestOf('empty', base)) ^ (await digestOf(base, target)), await digestOf('empty', target))
    const wanted = typeof target === 'string' ? undefined : expected.get(target.snapshot)
    if (!wanted || base === 'present') return
    const apply = (bytes: Uint8Array): Promise<void> => applyChanges(snapshots, bytes, disk.imageBytes)
    await digestOf('present', base, apply)
    await digestOf(base, target, apply)
    assert.deepEqual(disk.cache.image, wanted)
    counts.transfers++
  }

  await disk.run(open())
  for (let round = 0; round < 60; round++) {
    if (random.chance(0.03) && disk.imageBytes < maxChunks * sizes.chunkBytes) disk.imageBytes += 4 * sizes.chunkBytes
    const step = random.pick([churn, churn, churn, churn, take, take, transfer])
    let isAlive = await disk.run(step(), random.chance(0.5) ? random.below(random.pick([6, 20, 120])) : Infinity)
    while (!isAlive) {
      counts.cuts++
      disk.cutPower()
      isAlive = await disk.run(open(), random.chance(0.3) ? random.below(120) : Infinity)
      if (isAlive) await disk.run(Promise.all(expected.keys().map((name) => verify(name))))
    }
  }
  for (const name of [...expected.keys()]) await disk.run(verify(name).then(() => remove(name)))
  await disk.run(sweeping)
  const isTable = (offset: number): boolean => Math.floor(offset / sizes.chunkBytes) % (sizes.chunkBytes / 16) === 0
  const slots = disk.cache.store.subarray(2 * sizes.catalogBytes)
  assert.equal(
    slots.findIndex((byte, offset) => byte > 0 && !isTable(offset)),
    -1,
    'all space has been returned',
  )
  return counts
}
