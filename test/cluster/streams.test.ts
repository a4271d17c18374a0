import { testStreams } from './streams/scenario.ts'

testStreams({ seed: 1, calmRounds: [40, 80], disturbedRounds: [25, 25] }, 400_000)
