/** What the stages of a fence do to workloads other than the protected database. */

import { verdictOf } from '../../../../../../../api/object/site.ts'
import { deployments, nodes, pods, statefulsets } from '../../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../../api/schema/generated/types/core-v1.ts'
import { fenceMarkOf } from '../../../../../../control/object/fencing.ts'
import { isReady } from '../../../../../../control/object/pod.ts'
import { deploymentOf, namespace, onMain } from '../../simulator/objects.ts'
import type { Scene } from '../scene.ts'
import type { Shop } from '../shop.ts'

const pair = { thirdVote: ['witness'], hasClockErrors: [false] } as const

/** Starts one pod on the primary. */
export async function runOnPrimary(
  shop: Shop,
  ref: typeof deployments | typeof statefulsets,
  name: string,
  claimName?: string,
): Promise<void> {
  const { world, primary } = shop
  const admin = world.api.client('admin')
  const cordon = (unschedulable: boolean) =>
    Promise.all(
      primary.others.map((other) =>
        admin.resource(nodes).patch(other.name, { spec: { unschedulable } }, { type: 'merge' }),
      ),
    )
  await cordon(true)
  const workload = deploymentOf({ name, replicas: 1, site: 'shop' })
  if (claimName) workload.spec!.template.spec!.volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }]
  await admin.resource(ref as typeof deployments).create(workload)
  await shop.until(20, () => world.containers.running(name).length)
  await cordon(false)
  await shop.wait(3)
}

const withoutVolumes = (isLineUp: boolean): Scene => ({
  result: { copied: 'fails over' },
  shapes: pair,
  async act({ shop, primary, standby }) {
    const { world } = shop
    await runOnPrimary(shop, deployments, 'web')
    await runOnPrimary(shop, statefulsets, 'terminal')
    shop.setLine(isLineUp)
    await shop.wait(isLineUp ? 0 : 70)
    primary.answersArpWhenOff = true
    primary.cutPower()
    await shop.wait(21)
    const view = (standby.agent!.branchApi ?? world.api).registry.view()
    if ((view.list(pods, namespace) as Pod[]).some((pod) => pod.spec?.nodeName === primary.name && isReady(pod)))
      world.fail('the first stage removes endpoints', primary.name)
    if (world.containers.running('web').length !== 1) world.fail('the first stage replaces unguarded pods', 'web')
    await shop.wait(14)
    if (world.containers.running('terminal').length !== 1) world.fail('the second stage replaces ordinals', 'terminal')
    if (onMain(world, nodes).some((node) => verdictOf(node) === 'dead'))
      world.fail('a fence is no verdict', primary.name)
  },
})

export const fencedWorkloads: Record<string, Scene> = {
  'no-volumes': withoutVolumes(true),
  'no-volumes-during-cut': withoutVolumes(false),
  /** Somebody deletes the pod by force between the stages, while the guard hangs. */
  'early-successor': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act({ shop, primary }) {
      const { api, containers } = shop.world
      primary.watchdog = 'slow'
      await runOnPrimary(shop, statefulsets, 'terminal')
      containers.limit('one pod for an ordinal', 'terminal', 1)
      primary.setCable(false)
      primary.guard.hang(true)
      await shop.wait(17)
      await api.client('admin').resource(pods, namespace).delete('terminal-0', { gracePeriodSeconds: 0 })
    },
  },
  /** The server is fenced, but this pod has no guard and keeps writing. */
  'unbound-volume': {
    result: { copied: 'continues' },
    shapes: pair,
    async act({ shop, primary }) {
      const { world, client } = shop
      await shop.unbind()
      client.allowsTwoWriters = true
      primary.killAgent()
      primary.guardPath = 'blocked'
      await shop.wait(100)
      if (!onMain(world, nodes).some(fenceMarkOf)) world.fail('a silent guard is fenced', primary.name)
      if (client.observed.moves > 0) world.fail('one writer', 'the unbound volume has moved')
      shop.reconnect()
      primary.start()
      await shop.wait(10)
      await shop.bind()
    },
  },
}
