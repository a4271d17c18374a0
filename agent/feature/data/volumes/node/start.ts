import { existsSync, readdirSync } from 'node:fs'
import { networkInterfaces, uptime } from 'node:os'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { customresourcedefinitions } from '../../../../../api/schema/generated/resources.ts'
import { crdNameOf, isEstablished } from '../../../../control/controller-runtime/built-in-crd.ts'
import type { Started } from '../../../../framework/feature.ts'
import { createInformerOnUse } from '../../../../framework/lifecycle/informer-on-use.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Holders } from '../holder/holders.ts'
import type { HolderNeeds } from '../holder/needs.ts'
import { unsharedWarnings } from '../sharing/unshared.ts'
import { ownAddressIn } from '../storage-network/address.ts'
import type { Engine } from './engine.ts'
import { applyReplicaDirectory } from './replica-directory.ts'
import { replicaDirectoryUnused, storageNetworkMissing } from './warnings.ts'

/** systemd starts services without waiting for a disk that has the option `nofail`. */
const mountedAfterBootSeconds = 60

async function prepareDisk({ directory, options }: HolderNeeds): Promise<string | undefined> {
  for (;;) {
    const obstacle = await applyReplicaDirectory(directory, options.replicaDirectory)
    if (!obstacle || existsSync(directory.volumeImages) || uptime() > mountedAfterBootSeconds) return obstacle
    await Bun.sleep(500)
  }
}

function settingWarnings({ options }: HolderNeeds, diskObstacle: string | undefined): Warning[] {
  const { replicaDirectory, storageNetwork } = options
  return [
    ...(diskObstacle ? [replicaDirectoryUnused(replicaDirectory, diskObstacle)] : []),
    ...(storageNetwork && !ownAddressIn(storageNetwork, networkInterfaces())
      ? [storageNetworkMissing(storageNetwork)]
      : []),
  ]
}

/** Only watches for the Volume CRD until the first `copied` or `mirrored` volume is requested. */
export async function start(node: HolderNeeds): Promise<Started<{ holders: Holders }>> {
  const { log, holderReports, directory } = node
  const diskObstacle = await prepareDisk(node)
  const client = node.localApi.client('system:skein:volume-holder')
  const crds = createInformerOnUse(node.localApi.registry, client, customresourcedefinitions, {
    name: crdNameOf(replicatedVolumes),
    log,
  })
  await crds.synced()
  const hasCrd = () => isEstablished(crds.list()[0])
  const hasImages = existsSync(directory.volumeImages) && readdirSync(directory.volumeImages).length > 0
  let engine: Engine | undefined
  let failure: Error | undefined
  const loader = new Reconciler({
    async reconcile() {
      if (hasImages || hasCrd()) engine ??= await (await import('./engine.ts')).startEngine(node, hasCrd())
    },
    failed(error) {
      failure = error
      log.error('copied and mirrored volumes cannot be used on this node; trying again', { error: error.message })
    },
    retry: { firstMs: 1000, maxMs: 60_000 },
  })
  const loaded = async (): Promise<Engine | undefined> => {
    if (!engine) await loader.runNow()
    if (!engine && (hasImages || hasCrd())) throw failure ?? new Error('the node is stopping')
    return engine
  }
  crds.addHandler({ added: () => loader.wake(), updated: () => loader.wake() })
  loader.wake()
  holderReports.connect({
    reports: async ({ volume, verifies }) => (await loaded())?.own.reports(volume, verifies) ?? [],
    async purge({ volume, divergedSnapshot }) {
      const own = (await loaded())?.own
      if (!own) throw new Error(`it has no image of ${volume}`)
      await own.purge(volume, divergedSnapshot)
    },
  })
  const holders: Holders = {
    ask: holderReports.ask,
    purge: holderReports.purge,
    own: () => engine?.own.cachedReports() ?? [],
    volumes: () => engine?.volumes() ?? [],
    async force(volume) {
      const hooks = (await loaded())?.own.holders.get(volume)?.hooks?.find(({ force }) => force)
      if (!hooks?.force) throw new Error(`this node holds no mirror of ${volume}`)
      return hooks.force()
    },
  }
  return {
    gives: { holders },
    warnings: () => [
      ...settingWarnings(node, diskObstacle),
      ...(engine?.warnings() ?? []),
      ...unsharedWarnings(node.localApi.registry.view(), holders.volumes()),
    ],
    async stop() {
      crds.stop()
      await loader.stop()
      await engine?.stop()
    },
  }
}
