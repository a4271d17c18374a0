import { expect, setDefaultTimeout, test } from 'bun:test'
import { StoreError } from '../../../../../mesh/store/store.ts'
import { Random } from '../../../../../test/random/random.ts'
import { createMap, dataOf, type Opening, pass, patchMap, TwoSides } from './test/two-sides.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const seeds = Number(process.env.SEEDS ?? 15)
const names = ['one', 'two', 'three']
const fields = [...'abcdef']
const first = { a: '0', b: '0', d: '0', e: '0' } as Record<string, string>
type Side = Pick<Opening, 'client'>

function law(name: string, check: (sides: TwoSides, random: Random) => Promise<void>): void {
  const run = async (seed: number) => {
    await using sides = await TwoSides.start(seed)
    for (const name of names) await createMap(sides, name, first)
    await check(sides, new Random(seed))
  }
  test(name, async () => {
    for (let seed = 1; seed <= seeds; seed++) {
      await run(seed).catch((cause) => Promise.reject(new Error(`seed ${seed}: ${cause}`, { cause })))
    }
  })
}

async function edit(sides: Side[], random: Random, among = fields): Promise<void> {
  for (let left = random.integer(1, 10); left > 0; left--) {
    const [name, data] = [random.pick(names), { [random.pick(among)]: random.pick(['0', '1', '2', null]) }]
    for (const side of sides) await patchMap(side, name, data)
  }
}

const stateOf = (side: Side) => Promise.all(names.map((name) => dataOf(side, name)))

law('an unchanged main yields the site, across openings', async (sides, random) => {
  const openings: Opening[] = []
  for (let count = 0; count < 3; count++) {
    openings.push(await sides.open(...openings))
    await edit(openings.slice(-1), random)
  }
  await sides.merge(...random.sample(openings, 3))
  expect(await stateOf(sides)).toEqual(await stateOf(openings[2]!))
  expect(await sides.conflicts()).toEqual([])
})

law('a site that takes its changes back yields main', async (sides, random) => {
  const site = await sides.open()
  await edit([site], random)
  for (const name of names) await patchMap(site, name, { ...first, c: null, f: null })
  await edit([sides], random)
  const main = await stateOf(sides)
  await sides.merge(site)
  expect([await stateOf(sides), await sides.conflicts()]).toEqual([main, []])
})

law('equal changes are one', async (sides, random) => {
  const site = await sides.open()
  await edit([site, sides], random)
  const { entries } = await sides.store.list('registry/')
  await sides.merge(site)
  expect([(await sides.store.list('registry/')).entries, await sides.conflicts()]).toEqual([entries, []])
})

law('disjoint changes commute', async (sides, random) => {
  const [left, right, all] = [await sides.open(), await sides.open(), await sides.open()]
  await edit([left, all], random, ['a', 'c'])
  await edit([right, all], random, ['b', 'f'])
  await edit([sides, all], random, ['d', 'e'])
  for (const site of random.sample([left, right], 2)) await sides.merge(site)
  expect([await stateOf(sides), await sides.conflicts()]).toEqual([await stateOf(all), []])
})

law('interrupted and concurrent merges agree with a model and with replay', async (sides, random) => {
  const site = await sides.open()
  await edit([site], random)
  await edit([sides], random)
  const [ours, theirs] = [await stateOf(site), await stateOf(sides)]
  const isHeld = (at: number) =>
    fields.some((key) => new Set([first[key], ours[at]![key], theirs[at]![key]]).size === 3)
  const expected = names.map((_, at) => {
    const winner = (key: string) => (isHeld(at) || ours[at]![key] === first[key] ? theirs : ours)
    return Object.fromEntries(fields.map((key) => [key, winner(key)[at]![key]!]))
  })
  const written: string[] = []
  sides.line = async ({ changes }, commit) => {
    await pass(random.below(100))
    if (random.chance(0.2)) throw new StoreError(random.pick(['NoQuorum', 'Closed']), 'the line dropped')
    const committed = await commit()
    written.push(...changes.map(({ key }) => key).filter((key) => !key.startsWith('branch/marks/')))
    if (random.chance(0.3)) throw new StoreError(random.pick(['Unknown', 'Closed']), 'the line dropped')
    return committed
  }
  for (let isDone = false; !isDone;) {
    expect(await stateOf(await sides.open(site))).toEqual(expected)
    const results = await Promise.allSettled([sides.merge(site), sides.merge(site)])
    isDone = results.some(({ status }) => status === 'fulfilled')
  }
  await pass(1000)
  expect(await stateOf(sides)).toEqual(expected)
  expect(await sides.conflicts()).toHaveLength(names.filter((_, at) => isHeld(at)).length)
  expect(written).toEqual([...new Set(written)])
  expect(await sides.keys('branch/marks/')).toEqual([])
})

law('each record counts once, whichever copies of a journal return', async (sides, random) => {
  const site = await sides.open()
  await edit([site], random)
  const short = { journal: { ...site.journal, records: [...site.journal.records] } }
  await edit([site], random)
  await sides.merge(short)
  expect(await sides.rules.mergedUpTo(site.journal.id)).toBe(short.journal.records.at(-1)?.revision ?? 0)
  await sides.merge(site, short)
  expect(await stateOf(sides)).toEqual(await stateOf(site))
  await edit([sides], random)
  const { revision } = sides.store
  for (const copy of [short, site]) await sides.merge(copy)
  expect([sides.store.revision, await sides.conflicts()]).toEqual([revision, []])
  expect(await stateOf(await sides.open(site))).toEqual(await stateOf(sides))
})

law('replay depends on the base and the records alone', async (sides, random) => {
  const halves = [await sides.open(), await sides.open()]
  for (const side of [...halves, sides]) await edit([side], random)
  const { entries } = await sides.store.list('')
  const journals = halves.map(({ journal }) => journal)
  const state = sides.rules.replay(entries, journals)
  await sides.merge(...halves)
  await pass(60_000)
  expect(sides.rules.replay(entries, journals.toReversed())).toEqual(state)
})
