/** Stands for `btrfs send` and its ledger: each snapshot arrives in one message. The estimates of a copy's age are the product's. */

import { PeerCall } from '../../../../../framework/peer-rpc.ts'
import { Reconciler } from '../../../../../framework/reconciler.ts'
import { CurrentTimes, lossBoundSeconds } from '../../../../data/volumes/copy/lag.ts'
import { nextVersion, noVersion } from '../../../../data/volumes/decision/lineage.ts'
import type { HeldVolume, VolumeHooks } from '../../../../data/volumes/holder/plugin.ts'
import type { MemoryImage } from './images.ts'
import type { Links } from './network.ts'

const snapshotCall = new PeerCall<Required<NonNullable<MemoryImage['newest']>>, void>('snapshot', 5000)

export function holdCopies(held: HeldVolume, links: Links): VolumeHooks {
  const { mode, policy } = held.volume.spec
  if (mode !== 'copied') return {}
  const image = held.image as unknown as MemoryImage
  const times = new CurrentTimes()
  /** The seal under which each copy got its last snapshot. */
  const sealOf = new Map<string, string | undefined>()
  let situation = ''

  snapshotCall.serve(links as never, async (snapshot, from) => {
    const { primary, epoch } = held.volume.status
    if (from !== primary || snapshot.version.epoch !== epoch || image.hasData() || held.role !== 'copy')
      throw new Error('it is not my primary')
    image.newest = snapshot
    times.hear(snapshot.freshness, performance.now())
  })
  const sender = new Reconciler({
    async reconcile() {
      if (!held.isPrimary || held.volume.status.mirror) return undefined
      const [{ seal }, { epoch, copies }, nowMs] = [held, held.volume.status, Date.now()]
      const version = nextVersion(image.newest?.version, { node: links.self, run: '', epoch, takenAtMs: nowMs })
      const freshness = { epoch, nowMs, current: version.name, currentUntilMs: { [version.name]: nowMs } }
      const snapshot = { version, writes: image.data!, freshness }
      image.newest = snapshot
      for (const node of copies) {
        await snapshotCall.ask(links as never, node, snapshot)
        sealOf.set(node, seal)
      }
      if (seal) held.wake()
      return policy.everySeconds * 1000
    },
    failed() {},
    retry: 2000,
  })
  return {
    reconcile() {
      const { epoch, copies } = held.volume.status
      const now = [held.isPrimary, held.seal, epoch, copies].join()
      if (now !== situation) sender.wake()
      situation = now
    },
    async demoted() {
      const version = nextVersion(undefined, { node: links.self, run: '', epoch: 0, takenAtMs: Date.now() })
      image.newest ??= { version, writes: image.data! }
      image.data = undefined
    },
    promoteFrom: async () => image.newest?.version.name,
    version: async () => image.newest?.version ?? noVersion,
    isFlushed: (to) => sealOf.get(to) === held.seal,
    report() {
      if (held.role === 'primary' || held.role === 'mirror' || !image.newest) return {}
      const [{ version, freshness }, { epoch }] = [image.newest, held.volume.status]
      const lagSeconds = lossBoundSeconds({ version, freshness, epoch, ...policy, nowMs: Date.now() })
      return { newest: version, lagSeconds, currentAgoMs: times.agoMs(version.name, epoch, performance.now()) }
    },
    copyNow: () => sender.runNow(),
    stop: () => sender.stop(),
  }
}
