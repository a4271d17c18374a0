import { type Step, skipped } from '../contracts.ts'
import { credentialOf } from '../world/administrator.ts'

/** A colleague gets a kubeconfig, and then leaves. */
export const step: Step = {
  async run(world, { random, command }) {
    const name = `user${random.below(1_000_000)}`
    const { ok, stdout } = await world.admin.read(`skein kubeconfig --user ${name}`)
    if (!ok) return skipped
    const revoke = `skein user revoke ${name}`
    const isRevoked = (await command(revoke)).ok
    world.revoked.set(name, credentialOf(stdout))
    world.tasks.set(`revoke ${name}`, [
      async () => (isRevoked && world.round.lostDisks.size === 0) || world.admin.succeeds(revoke),
    ])
  },
}
