import { testStreams } from './streams/scenario.ts'

/** 5,000 streams. */
testStreams(
  { seed: Number(Bun.env.SKEIN_SEED ?? 1), calmRounds: Array(9).fill(500), disturbedRounds: Array(10).fill(50) },
  3_600_000,
)
