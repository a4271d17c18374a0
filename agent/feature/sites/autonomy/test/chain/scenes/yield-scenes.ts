/** A primary that is alive, but cannot run its pod. */

import { deployments, nodes } from '../../../../../../../api/schema/generated/resources.ts'
import { deploymentOf } from '../../simulator/objects.ts'
import type { NodeFaults } from '../node-faults.ts'
import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import { pair, type Situation, withoutRouter, withRouter } from './situation.ts'

/** The container exits, and does not start again. */
export function keepDown(server: Server, cause: NodeFaults['pods']): void {
  server.faults.pods = cause
  for (const uid of server.containers.keys()) server.stopContainer(uid)
}

function restartAgent(server: Server): void {
  server.killAgent()
  server.start()
}

async function expectWarning({ world, process, faults }: Server, code: string): Promise<void> {
  const warnings = await process!.run(() => faults.warnings!())
  if (!warnings.some((warning) => warning.code === code)) world.fail('a warning', code)
}

async function expectYield(shop: Shop, standby: Server, withinSeconds: number): Promise<void> {
  if (!(await shop.until(withinSeconds, () => shop.primary === standby)))
    shop.world.fail('a yield in time', standby.name)
  await expectWarning(standby, 'server-yielded')
}

const diskScene = (disk: NodeFaults['disk'], agent?: 'runs'): Scene => ({
  result: 'fails over',
  shapes: withoutRouter,
  async act({ shop, primary, standby }) {
    primary.faults.disk = disk
    const fate = agent ?? shop.world.random.pick(['runs', 'hangs', 'exits'])
    if (fate === 'hangs') primary.setStalled(true)
    if (fate === 'exits') primary.killAgent()
    await expectYield(shop, standby, 130)
  },
})

const staysDown = (cause: NodeFaults['pods']): Scene => ({
  result: 'pauses',
  async act({ shop, primary }) {
    keepDown(primary, cause)
    await shop.wait(110)
    primary.faults.repair()
  },
})

export const yields = {
  'yield-disk': {
    situation: "The primary's data disk fails or hangs while the server runs",
    remark:
      'The primary [yields](../tasks/failover.md#a-disk-or-the-container-runtime-fails) after 30 s. With `tieBreaker: router`, it waits until you switch it off.',
    ...diskScene('failed'),
  },
  'yield-network': {
    situation: "The pod is down, and the primary's containerd or pod network cannot start it",
    result: 'moves',
    remark: 'The primary yields after 60 s.',
    async act({ shop, primary, standby }) {
      keepDown(primary, 'network')
      await expectYield(shop, standby, 130)
      if (shop.volume!.status.lostWrites) shop.world.fail('a handover', 'a loss is reported')
    },
  },
  'yield-runtime': {
    situation: 'The same since its agent started, or the primary cannot mount the volume',
    result: 'fails over',
    async act({ shop, primary, standby }) {
      keepDown(primary, 'runtime')
      restartAgent(primary)
      await expectYield(shop, standby, 450)
    },
  },
  'yield-not-running-pod': {
    situation: "The primary's containerd fails while the pod runs",
    result: 'continues',
    async act({ shop, primary }) {
      primary.faults.pods = 'runtime'
      restartAgent(primary)
      await shop.wait(40)
    },
  },
} satisfies Record<string, Situation>

export const yieldScenes: Record<string, Scene> = {
  'yield-hung-disk': diskScene('hung'),
  /** Its agent answers heartbeats, and would lift a fence. */
  'yield-hung-leader': { ...diskScene('hung', 'runs'), shapes: pair },
  'yield-during-cut': {
    result: 'fails over',
    shapes: { thirdVote: ['witness', 'third server'] },
    async act(cast) {
      cast.shop.setLine(false)
      await cast.shop.wait(70, 90)
      await cast.shop.world.random
        .pick([diskScene('failed'), diskScene('hung', 'runs'), yields['yield-network']])
        .act(cast)
    },
  },
  /** Another workload of the primary could not start on the standby. */
  'yield-despite-gap': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act(cast) {
      const { shop, primary, standby } = cast
      const admin = shop.world.api.client('admin')
      const cordon = (unschedulable: boolean) =>
        admin.resource(nodes).patch(standby.name, { spec: { unschedulable } }, { type: 'merge' })
      const status = { images: [{ names: ['docker.io/library/first:latest', 'docker.io/library/private:latest'] }] }
      await admin.resource(nodes).patch(primary.name, { status }, { type: 'merge' }, 'status')
      const web = deploymentOf({ name: 'web', replicas: 1, site: 'shop' })
      web.spec!.template.spec!.containers[0]!.image = 'private'
      await cordon(true)
      await admin.resource(deployments).create(web)
      await shop.wait(3)
      await cordon(false)
      await diskScene('failed').act(cast)
    },
  },
  'yield-volume': {
    result: 'fails over',
    async act({ shop, primary, standby }) {
      keepDown(primary, 'volume')
      restartAgent(primary)
      await expectYield(shop, standby, 450)
    },
  },
  'yield-not-router': { result: 'waits', shapes: withRouter, act: ({ primary }) => (primary.faults.disk = 'failed') },
  'yield-not-slow-disk': { result: 'continues', act: ({ primary }) => (primary.faults.disk = 'slow') },
  'yield-not-slow-boot': staysDown('booting'),
  'yield-not-crash': staysDown('application'),
  'yield-not-without-image': {
    result: 'waits',
    shapes: pair,
    async act({ shop, primary, standby }) {
      const status = { images: [{ names: ['other'] }] }
      await shop.world.api.client('admin').resource(nodes).patch(standby.name, { status }, { type: 'merge' }, 'status')
      keepDown(primary, 'network')
      await shop.wait(90)
      await expectWarning(standby, 'server-cannot-yield')
    },
  },
  /** The disk works again before the fence is complete. */
  'yield-withdrawn': {
    result: { copied: 'pauses' },
    shapes: pair,
    async act({ shop, primary }) {
      primary.faults.disk = 'hung'
      await shop.until(120, () => primary.frozen.size > 0)
      primary.faults.repair()
    },
  },
  /** The fault follows the pod. */
  'yield-once': {
    result: 'moves',
    shapes: pair,
    async act({ shop, primary, standby }) {
      keepDown(primary, 'network')
      await expectYield(shop, standby, 130)
      primary.faults.repair()
      keepDown(standby, 'network')
      if (await shop.until(400, () => shop.primary === primary)) shop.world.fail('one yield in ten minutes', 'two')
      await expectYield(shop, primary, 300)
    },
  },
  'yield-standby-dies': {
    result: { copied: 'pauses' },
    shapes: pair,
    async act({ shop, primary, standby }) {
      keepDown(primary, 'volume')
      restartAgent(primary)
      await shop.until(120, () => shop.isFenced(primary))
      standby.cutPower()
      await shop.wait(20)
      primary.faults.repair()
    },
  },
}
