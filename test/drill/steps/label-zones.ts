import type { Step } from '../contracts.ts'

const label = 'topology.kubernetes.io/zone'

/** The full peers get zones for a while, which may move voters and replicas during other faults. */
export const step: Step = {
  minServers: 3,
  async run({ peers, admin, tasks }, { random, command, hold }) {
    for (const [index, { name }] of random.sample(peers, peers.length).entries())
      await command(`kubectl label node ${name} --overwrite ${label}=rack-${index % 3}`)
    await hold()
    tasks.set('remove the zones', [() => admin.succeeds(`kubectl label nodes --all ${label}-`)])
  },
}
