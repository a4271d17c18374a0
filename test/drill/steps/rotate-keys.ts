import type { Step } from '../contracts.ts'

/** The cluster's keys are rotated. */
export const step: Step = {
  async run(world, { random, command }) {
    await command(`skein keys rotate --retire-after ${random.pick(['0s', '20s'])}`)
    world.tasks.set('renew the kubeconfig', [() => world.admin.renewKubeconfig()])
  },
}
