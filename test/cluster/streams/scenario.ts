import { afterAll, beforeAll, expect, test } from 'bun:test'
import { Lab } from '../../lab/lab.ts'
import { untilEqual } from '../../lab/until.ts'
import type { Result } from './clients.ts'
import { StreamLab, type Usage } from './stream-lab.ts'

export interface Plan {
  seed: number
  /** The first is the warm-up, with which the others' memory and descriptors are compared. */
  calmRounds: number[]
  /** Each has a restart of one agent. */
  disturbedRounds: number[]
}

/** Idle connections come and go, and the garbage collectors keep a reserve. */
const slack = { descriptors: 8, ownMb: 64 }

const otherThan = (results: Result[], ...outcomes: Result['outcome'][]): string[] =>
  results.filter(({ outcome }) => !outcomes.includes(outcome)).map((result) => JSON.stringify(result))

/** Declares the tests: seeded streams of every kind, with slow readers, vanishing clients and restarts. */
export function testStreams({ seed, calmRounds, disturbedRounds }: Plan, timeoutMs: number): void {
  let lab: Lab
  let streams: StreamLab
  let baseline: Usage | undefined

  beforeAll(async () => {
    lab = await Lab.forTest('streams')
    streams = await StreamLab.open(lab, seed)
  }, 400_000)

  afterAll(async () => {
    const counts: Record<string, Record<string, number>> = {}
    for (const { kind, outcome, isSlow, sizeBytes } of streams?.results ?? []) {
      for (const row of [kind, 'all', ...(isSlow ? ['slow readers'] : [])]) {
        counts[row] ??= { complete: 0, left: 0, failed: 0, completeBytes: 0 }
        const count = counts[row]
        count[outcome] = (count[outcome] ?? 0) + 1
        if (outcome === 'complete') count.completeBytes! += sizeBytes
      }
    }
    console.table(counts)
    await lab?.close()
  }, 300_000)

  async function expectNothingLeft(): Promise<void> {
    await untilEqual('no command is left', () => streams.leftovers(), [])
    baseline ??= await streams.usage()
    const grown = async () =>
      Object.entries(await streams.usage()).filter(([name, { descriptors, ownMb }]) => {
        const first = baseline![name]!
        return descriptors > first.descriptors + slack.descriptors || ownMb > first.ownMb + slack.ownMb
      })
    await untilEqual(`usage returns to ${JSON.stringify(baseline)}`, grown, [])
    console.log(`after ${streams.results.length} streams: ${JSON.stringify(await streams.usage())}`)
  }

  test(
    'every stream is complete unless its client leaves, and nothing remains of it',
    async () => {
      for (const count of calmRounds) {
        await streams.round(count)
        await expectNothingLeft()
      }
      expect(otherThan(streams.results, 'complete', 'left')).toEqual([])
    },
    timeoutMs,
  )

  test(
    'a stream that a restart of an agent interrupts fails, and nothing remains of it',
    async () => {
      for (const [index, count] of disturbedRounds.entries()) {
        const server = index % 4 < 2 ? streams.home : streams.other
        await streams.round(count, { server, signal: index % 2 ? 'SIGKILL' : 'SIGTERM' })
        await expectNothingLeft()
      }
      expect(otherThan(streams.results, 'complete', 'left', 'failed')).toEqual([])
      expect(streams.results.some(({ outcome }) => outcome === 'failed')).toBe(true)
    },
    timeoutMs,
  )
}
