import type { Step } from '../contracts.ts'

/** The witness crashes, and starts again later. */
export const step: Step = {
  needs: 'witness',
  run: ({ bound }, { hold }) => bound!.withoutArbiter(() => hold().then(hold)),
}
