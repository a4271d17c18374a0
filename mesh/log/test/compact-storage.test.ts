import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Call } from '../../hypercore-store/test/recording.ts'
import { compactStorageLevel } from '../codec/feature-level.ts'
import { TestLogs } from './member-logs.ts'
import { cutPower } from './power-cuts.ts'
import { numberedPayload, numbersIn, openSmallVoter } from './small-voter.ts'

const root = mkdtempSync('/dev/shm/skein-compact-')
afterAll(() => rmSync(root, { recursive: true }))

const program = join(import.meta.dir, 'numbered-writer.ts')
const range = (first: number, count: number): number[] => Array.from({ length: count }, (_, at) => first + at)

test('a power cut loses no acknowledged payload', async () => {
  await cutPower({
    program,
    cuts: Number(process.env.CUTS ?? 10),
    seed: Number(process.env.SEED ?? 1),
    async check(directory, acknowledged) {
      const { log, delivered } = await openSmallVoter(directory)
      await log.propose(numberedPayload(0))
      await log.close()
      expect(delivered.length).toBeGreaterThan(acknowledged)
      expect(delivered).toEqual([...range(1, delivered.length - 1), 0])
      if (acknowledged > 0) expect(log.term).toBeGreaterThan(1)
    },
  })
}, 1_200_000)

test('a payload is written to one segment and one table, unless a segment ends between its entry and its block', async () => {
  let calls: Call[] = []
  const pointsIn = (recorded: Call[]): number[] => {
    calls = recorded
    return []
  }
  await cutPower({ program, cuts: 0, seed: 1, pointsIn, check: async () => {} })
  const copies = Map.groupBy(
    calls.flatMap(({ data }) => numbersIn(data)),
    (number) => number,
  )
  const others = range(100, 300).filter((number) => copies.get(number)?.length !== 2)
  expect(others.length).toBeLessThan(15)
}, 120_000)

test('scrub erases cleared payloads from before and after the level that allows batches', async () => {
  const { log } = await openSmallVoter(root)
  for (const number of range(1, 300)) {
    await log.propose(numberedPayload(number))
    if (number === 50) await log.raiseFeatureLevel(compactStorageLevel)
  }
  const erased = [10, 50, 150, 299]
  for (const index of range(0, log.length)) {
    const { payload } = (await log.get(index))!
    if (erased.includes(numbersIn(payload)[0]!)) await log.clear([[index, index + 1]])
  }
  await log.scrub()
  await log.close()
  const left = new Set(readdirSync(join(root, 'db')).flatMap((name) => numbersIn(readFileSync(join(root, 'db', name)))))
  expect(range(1, 300).filter((number) => !left.has(number))).toEqual(erased)
}, 120_000)

test('a voter that missed a raise of the level catches up from restarted peers, and a promoted learner keeps its log', async () => {
  const logs = await new TestLogs(join(root, 'cluster'), ['1', '2', '3']).all()
  const write = async (first: number): Promise<void> => {
    for (const number of range(first, 8)) {
      await logs.logs.get('1')!.propose(numberedPayload(number))
      await Promise.all([...logs.logs.values()].map((log) => log.flush()))
    }
  }
  await logs.join('4')
  await logs.changeVoters(['1', '2', '3'])
  await logs.stop('3')
  while (logs.logs.get('1')!.featureLevel < compactStorageLevel) {
    // The leader may change on a busy machine.
    await logs.logs
      .get(await logs.leader())!
      .raiseFeatureLevel(compactStorageLevel)
      .catch(() => {})
  }
  await write(1)
  await logs.close()
  await logs.all()
  await logs.caughtUp('3')
  expect(logs.fetches).toBeGreaterThan(0)
  await logs.changeVoters(['1', '3', '4'])
  await write(9)
  await logs.close()
  await logs.all()
  for (const id of logs.ids) {
    const numbers = numbersIn(Buffer.from((await logs.caughtUp(id)).join()))
    expect(new Set(numbers)).toEqual(new Set(range(1, 16)))
  }
  await logs.close()
}, 120_000)
