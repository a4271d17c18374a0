import { type Step, skipped } from '../contracts.ts'

/** A site gets another name. The help says to repeat an interrupted command. */
export const step: Step = {
  async run({ admin }, { random, command }) {
    const site = random.pick(
      (await admin.read('kubectl get sites -o jsonpath={.items[*].metadata.name}')).stdout.split(' '),
    )
    if (!site) return skipped
    const rename = `skein site rename ${site} branch-${random.below(1000)}`
    return (await command(rename)).ok || admin.run(rename)
  },
}
