/** A program that runs one round of streams in a server's network, and prints a line of JSON for each. */
import { Random } from '../../random/random.ts'
import { kinds } from './kinds.ts'
import { textBytes } from './pod.ts'
import { type Endpoint, Wire } from './wire.ts'

export interface Round {
  /** Each stream's choices follow from its own seed, which counts up from this one. */
  firstSeed: number
  count: number
  /** All streams start at once and most are slow, so that a restart interrupts them. */
  isDisturbed: boolean
  directory: string
  servers: { name: string; endpoint: Endpoint; kubectl: string[] }[]
}

export interface Result {
  seed: number
  kind: string
  server: string
  sizeBytes: number
  isSlow: boolean
  /** `failed`: the client saw an error. `wrong`: it saw a success, but not the right bytes. */
  outcome: 'complete' | 'left' | 'failed' | 'wrong' | 'hung'
  detail?: string
}

const hungMs = 150_000
const weighted = kinds.flatMap((kind) => Array<typeof kind>(kind[1]).fill(kind))

async function runStream({ servers, directory, isDisturbed }: Round, seed: number): Promise<Result> {
  const random = new Random(seed)
  const [[kind, , run], { name: server, endpoint, kubectl }] = [random.pick(weighted), random.pick(servers)]
  const minBytes = isDisturbed ? 100_000 : 1
  const sizeBytes = random.chance(0.02) ? 0 : Math.floor(minBytes * (textBytes / minBytes) ** random.next())
  const hasWire = !kind.startsWith('kubectl')
  const isSlow = random.chance(isDisturbed ? 0.8 : 0.15) && hasWire
  const reader = {
    bytesPerSecond: isSlow ? Math.max(20_000, sizeBytes / random.integer(1, 4)) : Number.POSITIVE_INFINITY,
    leavesAfterBytes: random.chance(0.15)
      ? random.below(random.pick([1, sizeBytes, sizeBytes]))
      : Number.POSITIVE_INFINITY,
  }
  let wire: Wire | undefined
  const connect = () => (wire = new Wire(endpoint, reader))
  const ended = run({ random, sizeBytes, connect, kubectl, directory }).then(
    (detail) => ({ outcome: detail ? 'wrong' : 'complete', detail }) as const,
    (error) => ({ outcome: 'failed', detail: String(error).slice(-300) }) as const,
  )
  const end = await Promise.race([ended, Bun.sleep(hungMs).then(() => ({ outcome: 'hung' }) as const)])
  wire?.close()
  return { seed, kind, server, sizeBytes, isSlow, ...(wire?.hasLeft ? { outcome: 'left' } : end) }
}

if (import.meta.main) {
  const round: Round = await Bun.stdin.json()
  let started = 0
  const work = async () => {
    while (started < round.count) console.log(JSON.stringify(await runStream(round, round.firstSeed + started++)))
  }
  await Promise.all(Array.from({ length: round.isDisturbed ? round.count : 16 }, work))
  process.exit(0)
}
