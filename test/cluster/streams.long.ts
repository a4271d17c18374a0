import { testStreams } from './streams/scenario.ts'

/** 1,000 streams. */
testStreams(
  { seed: Number(Bun.env.SKEIN_SEED ?? 1), calmRounds: Array(4).fill(200), disturbedRounds: Array(4).fill(50) },
  3_600_000,
)
