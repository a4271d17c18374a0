/** A pod on a CSI volume, which the kernel of its server can write to for as long as that server is not reset. */

import { uniqueVolumeName } from '../../../../../../../api/object/attached-volume.ts'
import * as refs from '../../../../../../../api/schema/generated/resources.ts'
import { namespace, onMain } from '../../simulator/objects.ts'
import type { Scene } from '../scene.ts'
import type { Shop } from '../shop.ts'
import { runOnPrimary } from './fenced-workloads.ts'
import { keepDown } from './yield-scenes.ts'

const csi = { driver: 'san.example.com', volumeHandle: 'lun-1' }
const shapes = { thirdVote: ['witness', 'third server'] } as const

/** Returns the pod's state. The simulator has no driver, so any start on another server counts as a mount. */
async function deploy(shop: Shop) {
  const { world, primary } = shop
  const admin = world.api.client('admin')
  const [metadata, capacity] = [{ name: 'lun' }, { storage: '1Gi' }]
  const shared = { accessModes: ['ReadWriteOnce'], storageClassName: '' }
  await admin.resource(refs.persistentvolumes).create({ metadata, spec: { ...shared, capacity, csi } })
  await admin
    .resource(refs.persistentvolumeclaims, namespace)
    .create({ metadata, spec: { ...shared, resources: { requests: capacity }, volumeName: 'lun' } })
  await runOnPrimary(shop, world.random.pick([refs.deployments, refs.statefulsets]), 'archive', 'lun')
  const status = { volumesInUse: [uniqueVolumeName(csi)] }
  await admin.resource(refs.nodes).patch(primary.name, { status }, { type: 'merge' }, 'status')
  await shop.wait(6)
  const boot = primary.guard
  const isReset = () => primary.guard !== boot
  world.containers.forbid(
    'one server for a CSI volume',
    ({ type, host, pod }) =>
      type === 'started' && pod.metadata?.labels?.app === 'archive' && host !== primary && !isReset(),
  )
  return {
    isReset,
    hasMoved: () => world.containers.running('archive', primary.others).length === 1,
    isInUse: () => onMain(world, refs.nodes).some((node) => node.status?.volumesInUse?.length),
  }
}

export const externalVolumeScenes: Record<string, Scene> = {
  'csi-isolated': {
    result: { copied: 'fails over' },
    shapes,
    async act({ shop, primary }) {
      const { world } = shop
      primary.watchdog = world.random.pick(['softdog', 'hardware', 'slow'] as const)
      const volume = await deploy(shop)
      primary.setCable(false)
      await shop.until(180, () => volume.hasMoved() || !volume.isInUse())
      if (!volume.isReset()) world.fail('one server for a CSI volume', 'it was released before the reset')
      if (!(await shop.until(15, () => volume.hasMoved() && !volume.isInUse())))
        world.fail('a reset releases CSI volumes', primary.name)
    },
  },
  'csi-short-isolation': {
    result: { copied: 'fails over' },
    shapes,
    async act({ shop, primary }) {
      const volume = await deploy(shop)
      primary.setCable(false)
      await shop.wait(45)
      shop.reconnect()
      await shop.wait(120)
      if (volume.isReset() || volume.hasMoved() || !volume.isInUse() || primary.frozen.size > 0)
        shop.world.fail('a pod on a CSI volume continues after a short isolation', primary.name)
    },
  },
  'csi-without-watchdog': {
    result: { copied: 'fails over' },
    shapes,
    async act({ shop, primary, standby }) {
      const { world } = shop
      primary.watchdog = 'none'
      const volume = await deploy(shop)
      primary.setCable(false)
      await shop.wait(200)
      if (!volume.isInUse()) world.fail('one server for a CSI volume', 'it was released without a promise')
      if (volume.isReset()) world.fail('no reset without a promise', primary.name)
      const warning = (await standby.fencingWarnings!()).find(({ code }) => code === 'csi-volumes-held')
      if (!warning?.remedy.startsWith(`if ${primary.name} is certainly off, run kubectl taint node ${primary.name} `))
        world.fail('health gives the command', String(warning?.line))
      shop.reconnect()
    },
  },
  /** A pod's own spec can cause this error. */
  'csi-failing-sandbox': {
    result: { copied: 'pauses' },
    shapes,
    async act({ shop, primary }) {
      const volume = await deploy(shop)
      keepDown(primary, 'network')
      await shop.wait(170)
      if (volume.isReset()) shop.world.fail('a failing sandbox resets no server', primary.name)
      primary.faults.repair()
    },
  },
}
