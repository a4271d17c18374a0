import type { Step } from '../contracts.ts'
import { observe, observeDeath, predict } from '../prediction/observe.ts'
import { cutOff } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'

/** After `skein site check`, the site is cut off, and later one of its servers dies. */
export const step: Step = {
  needs: 'binding',
  runsAlone: true,
  async run(world, { random }) {
    const predictions = await predict(world)
    const { site, servers } = world.bound!
    const { voters = [] } = (await servers[0]!.status())?.quorum ?? {}
    const hasVoter = servers.some(({ name }) => voters.includes(name))
    await world.cutOff(site, async () => {
      await observe(world, predictions, { failure: 'cut' })
      if (!hasVoter) await judgeStatus(world, cutOff(servers, world.present))
      await observeDeath(world, random, predictions, 'death-during-cut')
    })
  },
}
