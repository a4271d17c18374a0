/** The holder's plug-in for asynchronous copies. DESIGN.md describes the protocol. */

import { randomBytes } from 'node:crypto'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { flushFilesystem } from '../../../../../mesh/program/program.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { noVersion } from '../decision/lineage.ts'
import type { HolderContext, HolderPlugin, VolumeHooks } from '../holder/plugin.ts'
import type { HolderReport } from '../holder/report.ts'
import { demote, divergedVersions } from './divergence.ts'
import { readLedger } from './ledger.ts'
import { LedgerStore } from './ledger-store.ts'
import { CopyNetwork } from './network.ts'
import { announceCall, idleCall, offerCall, readStream, streamPurpose } from './peer-rpc.ts'
import { Primary } from './primary.ts'
import { Replica } from './replica.ts'
import { damageMessage, Scrubs } from './scrub.ts'
import type { VolumeContext } from './volume-context.ts'

interface NodeState {
  primaries: Map<string, Primary>
  replicas: Map<string, Replica>
  scrubTurn: Semaphore
}

export function startCopies(holder: HolderContext): HolderPlugin {
  const network = new CopyNetwork(holder)
  const state: NodeState = { primaries: new Map(), replicas: new Map(), scrubTurn: new Semaphore(1) }
  serve(holder, network, state)
  return {
    hold(held) {
      const store = new LedgerStore(() => held.image)
      return hooksFor({ holder, network, held, store, run: randomBytes(5).toString('hex') }, state)
    },
  }
}

function serve(holder: HolderContext, network: CopyNetwork, { primaries, replicas }: NodeState): void {
  const { tunnels } = network
  const replicaOf = (volume: string) => {
    const replica = replicas.get(volume)
    if (!replica) throw new Error(`${holder.nodeName} has not yet created its image`)
    return replica
  }
  offerCall.serve(tunnels, (offer, peer) => replicaOf(offer.volume).answer(network.nameOf(peer), offer))
  idleCall.serve(tunnels, async ({ volume, freshness }, peer) =>
    replicaOf(volume).hearIdle(network.nameOf(peer), freshness),
  )
  announceCall.serve(tunnels, async ({ volume, epoch }, peer) => {
    const [primary, held] = [primaries.get(volume), holder.held(volume)]
    // It may be waiting for this copy.
    if (held?.role === 'primary' && !held.isPrimary) held.wake()
    if (primary?.epoch !== epoch || !held?.isPrimary)
      throw new Error(`${holder.nodeName} is not the primary of epoch ${epoch}`)
    primary.offerNow(network.nameOf(peer))
    return (await readLedger(held.image)).head?.lineage ?? {}
  })
  const receive = (tunnel: Tunnel, peer: string): void => {
    const sender = { from: network.nameOf(peer), close: () => tunnel.destroy() }
    readStream(tunnel)
      .then((stream) => replicaOf(stream.header.volume).receiver.receive({ ...stream, ...sender }))
      .then(
        () => tunnel.end(null),
        (error) => tunnel.destroy(error),
      )
  }
  tunnels.accept(streamPurpose, (tunnel, _request, peer) => receive(tunnel, peer))
  if (holder.storageNetwork) holder.storageNetwork.accept = receive
}

function hooksFor(context: VolumeContext, { primaries, replicas, scrubTurn }: NodeState): VolumeHooks {
  const { held, store } = context
  const replica = new Replica(context, replicas)
  replicas.set(held.name, replica)
  let diverged: HolderReport['diverged'] = []
  let scrubbing = new AbortController()
  const scrubs = new Scrubs(context, scrubTurn)
  const scrubber = new Reconciler({
    reconcile: () => (scrubbing.signal.aborted ? undefined : scrubs.runIfDue(scrubbing.signal)),
    failed: ({ message }) => held.log.warn('the image was not scrubbed; trying again', { error: message }),
    retry: { firstMs: 60_000, maxMs: 86_400_000 },
    delaysWakeAfterFailure: true,
  })
  const stopPrimary = async () => {
    await primaries.get(held.name)?.stop()
    primaries.delete(held.name)
  }
  const release = async () => {
    scrubbing.abort()
    await Promise.all([stopPrimary(), replica.receiver.abort(), scrubber.runNow()])
  }
  return {
    release,
    promoteFrom: () => replica.promote(),
    demoted: () => stopPrimary().then(() => demote(context)),
    async reconcile() {
      if (!held.isPrimary || primaries.get(held.name)?.epoch !== held.volume.status.epoch) await stopPrimary()
      if (!held.image.isMounted) return
      if (held.isPrimary && !primaries.has(held.name)) primaries.set(held.name, new Primary(context, primaries))
      if (!held.isPrimary) await store.load()
      if (scrubbing.signal.aborted) scrubbing = new AbortController()
      for (const part of [primaries.get(held.name), replica, scrubber]) part?.wake()
      diverged = await divergedVersions(held.image)
    },
    // The machine stops the mirror process before it unmounts.
    shutDown: async () =>
      void (held.isPrimary && !held.image.record.isLayered && (await flushFilesystem(held.image.dataPath))),
    copyNow: async (nodes, signal) => primaries.get(held.name)?.copyNow(nodes, signal),
    isFlushed: (to) => primaries.get(held.name)?.isFlushed(to) ?? false,
    mayRetire: () => held.image.record.isLayered === true || replica.isCompared,
    async version() {
      const { head, versions } = await store.load()
      return (held.image.hasData() ? head : versions.at(-1)) ?? noVersion
    },
    verify() {
      if (held.role !== 'mirror' && scrubs.request() && held.image.isMounted) scrubber.wake()
    },
    async report() {
      // Otherwise a copy that has just been mounted would seem to be empty.
      if (!store.isLoaded && held.image.isMounted && !held.image.record.isLayered) await store.load()
      const { head, isDamaged } = store.cached
      const hasLed = held.role === 'primary' && held.image.record.primaryEpoch === held.volume.status.epoch
      return {
        ...(['copy', 'retiring'].includes(held.role) ? replica.report() : primaries.get(held.name)?.report()),
        ...(hasLed && store.isLoaded && { head: head ?? noVersion }),
        ...(diverged?.length ? { diverged } : {}),
        ...(scrubs.isRequested && held.role !== 'mirror' && { isVerifying: true }),
        ...(isDamaged && { isDamaged, error: damageMessage(held.isPrimary) }),
      }
    },
    async stop() {
      replicas.delete(held.name)
      await Promise.all([scrubber.stop(), replica.stop(), release()])
    },
  }
}
