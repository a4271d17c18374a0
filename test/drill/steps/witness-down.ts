import type { Step } from '../contracts.ts'

/** The witness crashes, and starts again later. */
export const step: Step = {
  needs: 'witness',
  async run({ bound, log }, { hold }) {
    log('the witness is down')
    await bound!.stopWitness()
    await hold()
    await hold()
    bound!.startWitness()
    log('the witness is back')
  },
}
