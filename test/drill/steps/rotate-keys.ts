import type { Step } from '../contracts.ts'

/** The cluster's keys are rotated. */
export const step: Step = {
  async run(world, { random, command }) {
    await command('skein keys rotate --retire-after 2m')
    if (random.chance(0.5)) await command('skein keys retire')
    world.tasks.set('renew the kubeconfig', [() => world.admin.renewKubeconfig()])
  },
}
