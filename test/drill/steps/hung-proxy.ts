import { type Step, skipped } from '../contracts.ts'

/** A server's ingress proxy hangs. Nobody repairs it, so the cluster heals only if the agent restarts the proxy. */
export const step: Step = {
  run: (world, { random, hold }) =>
    world.withMachine(random, world.peers, async (machine) => {
      const pids = (await machine.processes()).filter(Boolean).join(' ')
      const stop = `grep -qsx skein-proxy /proc/$pid/comm && kill -STOP $pid && echo $pid`
      if ((await machine.shell(`for pid in ${pids}; do ${stop}; done`)).stdout === '') return skipped
      world.log(`the ingress proxy of ${machine.name} hangs`)
      world.round.disturbedProxies.add(machine)
      world.hadHungProxy = true
      await hold()
    }),
}
