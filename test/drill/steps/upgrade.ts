import { chmodSync, existsSync } from 'node:fs'
import type { Overview } from '../../../agent/feature/operations/upgrade/model/rpc.ts'
import { knownFeatureLevel } from '../../../mesh/log/codec/feature-level.ts'
import { createSigningKey } from '../../fixtures/signed-release.ts'
import { deriveRelease } from '../../lab/sites/upgrade-scene.ts'
import type { Step } from '../contracts.ts'
import { hasQuorum } from '../repair/membership.ts'
import { begin } from '../repair/tasks.ts'

/** The executable under test is rolled out as a new release. The rollout may be rolled back and repeated. Its confirmation must raise the level. */
export const step: Step = {
  async run(world, { random, command }) {
    const { admin, outside } = world
    const key = outside.path('release-key')
    if (!existsSync(key)) createSigningKey(key)
    const release = await deriveRelease(outside.path(`release-${random.below(1_000_000)}`), key, {
      executable: world.executable,
    })
    chmodSync(release, 0o755)
    const start = `skein upgrade start ${release} --detach --min-healthy 30s`
    // A restore pauses or forgets the rollout, and a lost server may have had the only copy of the release.
    const isDisturbed = () => world.round.isRestored || world.round.lostDisks.size > 0
    const shows = (holds: (upgrade: Overview) => boolean) => async () => {
      const { upgrade } = (await admin.json<{ upgrade?: Overview }>('skein upgrade status')) ?? {}
      return isDisturbed() || (upgrade !== undefined && holds(upgrade))
    }
    // One action for each node, because a whole rollout takes longer than the drill waits without progress.
    const reaches = (goal: string) => [
      ...world.present.map((_, count) =>
        shows(({ phase, nodes }) => phase === goal || nodes.filter(({ phase }) => phase === 'Done').length > count),
      ),
      shows(({ phase }) => phase === goal),
    ]
    const steer = (line: string) => async () => isDisturbed() || (await command(line)).ok || admin.succeeds(line)
    const rollout = [steer(start), ...reaches('Upgraded')]
    world.tasks.set('upgrade', [
      steer(`skein upgrade trust ${key}.pub`),
      ...rollout,
      ...(random.chance(0.3) ? [steer('skein upgrade rollback'), ...reaches('RolledBack'), ...rollout] : []),
      steer('skein upgrade confirm'),
      async () => isDisturbed() || (await admin.featureLevel()) === knownFeatureLevel,
      () => hasQuorum(world),
      async () => isDisturbed() || !world.has('last-release') || (await world.bound?.isMirrored()) !== false,
      async () => {
        if (isDisturbed()) await admin.run('skein upgrade abort')
        else world.installed = release
        return true
      },
    ])
    await begin(world)
  },
}
