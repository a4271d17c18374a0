import { statSync, writeFileSync } from 'node:fs'
import { MemoryCgroup } from '../../lab/memory-cgroup.ts'
import { until } from '../../lab/until.ts'
import { type Step, skipped } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'

/** Less than an agent with applications uses. */
const limitBytes = 96 * 2 ** 20

/** The agent reads its limit when it starts. The limit is then lifted, so that the kernel kills nothing. */
async function bootWithSmallBudget(machine: Machine): Promise<void> {
  const cgroup = new MemoryCgroup(limitBytes)
  try {
    const { size } = statSync(machine.logFile)
    await machine.boot()
    writeFileSync(cgroup.processesFile, `${machine.server.pid}`)
    await until('the agent logs', () => statSync(machine.logFile).size > size)
  } finally {
    cgroup.remove()
  }
}

/** A full peer has used up its memory budget, and rejects clients' writes until it restarts with more memory. */
export const step: Step = {
  needs: 'namespace-hosts',
  async run(world, { random, hold }) {
    return world.withMachine(random, world.peers, async (machine) => {
      await machine.powerOff()
      await bootWithSmallBudget(machine)
      world.log(`${machine.name} has too little memory`)
      await world.sleep(30_000)
      await world.admin.run(`kubectl create configmap low-memory-${random.below(1_000_000)}`, machine)
      const hasRejected = (await machine.status())?.warnings?.some(({ code }) => code === 'memory-budget-exhausted')
      await hold()
      world.log(`${machine.name} gets more memory`)
      await machine.server.end('SIGTERM')
      // Another step may have restarted the agent, or have kept its API from starting.
      return hasRejected ? undefined : skipped
    })
  },
}
