import { readFileSync } from 'node:fs'
import { holdersOf, type ReplicatedVolume, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { isReady } from '../../../../control/object/pod.ts'
import { isMachineStopping } from '../../../../worker/shutdown/inhibitor-lock.ts'
import type { HolderContext } from '../holder/plugin.ts'
import type { VolumeHolder } from '../holder/volume-holder.ts'
import { reportOutcome } from './outcome.ts'
import { type StopState, stopStateCall } from './peer-rpc.ts'
import { type Group, planShutdown, usesAny } from './plan.ts'
import { linger, runShutdown, type ShutdownSteps, type ShutdownTime } from './sequence.ts'
import { siteHandover } from './site-handover.ts'
import { YieldHandover } from './yield-handover.ts'

/** If logind has not announced the shutdown. The unit gives the whole agent 30 s, and an upgrade does not rewrite it. */
const unannounced: ShutdownTime = { totalMs: 14_000, podsMs: 7000 }
const lastCopyMs = 3000

/** The failover simulator replaces it. */
const thisMachine = {
  bootId: (): string => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
  isStopping: isMachineStopping,
}

/** What this node does for its volumes before the machine or the agent stops. */
export class VolumeShutdown {
  #published: Omit<StopState, 'primaries'> = { phase: 'running' }
  #primariesBefore = 0
  readonly #yield: YieldHandover
  #sequence: Promise<void> | undefined

  constructor(
    private readonly context: HolderContext,
    private readonly holders: ReadonlyMap<string, VolumeHolder>,
    private readonly machine = thisMachine,
  ) {
    const resume = (): void => void (this.#published.phase === 'running' && this.resume())
    this.#yield = new YieldHandover(context, { bootId: machine.bootId, plan: () => this.#plan(), resume })
    stopStateCall.serve(context.peers.tunnels, async () => this.#state())
  }

  get isShuttingDown(): boolean {
    return this.#sequence !== undefined || this.#yield.isActive
  }

  /** See `VolumeProvider.linger`. */
  async linger(limitMs: number): Promise<void> {
    if (this.isShuttingDown) return
    this.#published = { phase: 'flushing', isReceiving: true }
    await linger(this.#steps(undefined), limitMs)
  }

  /** See `VolumeProvider.shutDown`. */
  shutDown(time: ShutdownTime, terminated?: Promise<void>): Promise<void> {
    if (this.#sequence) return this.#sequence
    this.#published = { phase: 'flushing', isReceiving: true }
    this.#primariesBefore = this.#primaries().filter(siteOwnerOf).length
    const clientsStopped = this.#stopShareClients(time, terminated)
    const moved = runShutdown(this.#steps(terminated, clientsStopped), time)
    this.#sequence = Promise.all([moved, clientsStopped]).then(() => {})
    return this.#sequence
  }

  resume(): void {
    this.#published = { phase: 'running' }
    void this.context.node.siteLogs.own?.keepPairing?.(false)
    this.#sequence = undefined
    for (const held of this.holders.values()) {
      for (const hooks of held.hooks ?? []) hooks.resume?.()
      held.wake()
    }
    this.context.node.replicatedUsers.shutdown.resume()
  }

  /** Rejects if it runs out of time. Unless the machine is stopping, pods keep running and no volume moves. */
  async beforeAgentStops(): Promise<void> {
    this.#yield.stop()
    const late = (): Error => new Error('the last writes were not copied in time')
    const isConcerned = this.#volumes().length > 0 || Boolean(this.context.shareClients?.().length)
    const isStopping = isConcerned && (this.#sequence !== undefined || (await this.machine.isStopping()))
    if (!isStopping) this.#published = { phase: 'leaving' }
    if (isStopping) await within(unannounced.totalMs, this.shutDown(unannounced), late)
    else await within(lastCopyMs, this.#copy(this.#primaries(), AbortSignal.timeout(lastCopyMs)), late)
  }

  /** Leaves no NFS mount, on which the rest of the shutdown would wait once the network or the file server has stopped. */
  async #stopShareClients({ podsMs }: ShutdownTime, terminated: Promise<void> | undefined): Promise<void> {
    const { shareClients, node, log } = this.context
    await terminated
    const stop = (pod: Pod): Promise<void> =>
      node.replicatedUsers.shutdown
        .suspend([pod], (podsMs * 2) / 3)
        .catch(({ message }: Error) => log.warn('a shared volume was not unmounted', { error: message }))
    await Promise.all(shareClients?.().map(stop) ?? [])
  }

  #volumes(): ReplicatedVolume[] {
    return this.context.allHeld().map(({ volume }) => volume)
  }

  #primaries(): ReplicatedVolume[] {
    return this.#volumes().filter(({ status }) => status.primary === this.context.nodeName && !status.trashedAt)
  }

  #state(): StopState {
    const { length } = this.#primaries().filter(siteOwnerOf)
    const ready = this.context.node.replicatedUsers.shutdown.pods().filter(isReady)
    const unserved = this.#volumes()
      .filter((volume) => !ready.some((pod) => usesAny(pod, [volume])))
      .map(nameOf)
    return { ...this.#published, unserved, primaries: length < this.#primariesBefore ? 0 : length }
  }

  /** The other holders in this site. Copies in other sites are not worth a delay. */
  #neighbours({ status }: ReplicatedVolume): string[] {
    const { nodeName, siteOf } = this.context
    return holdersOf(status).filter((node) => node !== nodeName && siteOf(node) === siteOf(nodeName))
  }

  async #copy(volumes: ReplicatedVolume[], signal: AbortSignal): Promise<void> {
    const copy = async (held: VolumeHolder): Promise<void> => {
      const to = this.#neighbours(held.volume).filter((node) => held.volume.status.copies.includes(node))
      if (to.length === 0) return
      // A cancelled handover has begun a new epoch.
      if (this.isShuttingDown && !held.isPrimary) await held.runNow()
      for (const hooks of held.hooks ?? []) await hooks.copyNow?.(to, signal)
    }
    await Promise.all(volumes.flatMap((volume) => this.holders.get(nameOf(volume)) ?? []).map(copy))
  }

  #plan(): Group[] {
    const { localApi, replicatedUsers } = this.context.node
    const view = localApi.registry.view()
    return planShutdown({
      volumes: this.#primaries(),
      ownPods: replicatedUsers.shutdown.pods(),
      nodes: view.list(nodes) as Node[],
      pods: view.list(pods) as Pod[],
      namespaces: { get: (name) => view.get(namespaces, '', name)?.object as Namespace | undefined },
      persistentVolumeOf(namespace, name) {
        const claim = view.get(persistentvolumeclaims, namespace, name)?.object as PersistentVolumeClaim | undefined
        return view.get(persistentvolumes, '', claim?.spec?.volumeName ?? '')?.object as PersistentVolume | undefined
      },
    })
  }

  #steps(terminated: Promise<void> | undefined, clientsStopped?: Promise<void>): ShutdownSteps {
    const { log, peers, node } = this.context
    const { shutdown: worker } = node.replicatedUsers
    return {
      ...siteHandover(this.context, this.machine.bootId()),
      log,
      neighbours: [...new Set(this.#volumes().flatMap((one) => this.#neighbours(one)))],
      async ask(name) {
        const member = peers.members().find((one) => one.name === name)
        if (!member) throw new Error(`node ${name} has left the cluster`)
        return stopStateCall.ask(peers.tunnels, member.key, null)
      },
      copy: ({ volumes }, signal) => this.#copy(volumes, signal),
      async stopPods({ volumes }, graceMs) {
        await terminated
        if (volumes[0]!.spec.share) await clientsStopped
        await worker.suspend(
          worker.pods().filter((pod) => usesAny(pod, volumes)),
          graceMs,
        )
      },
      report: (group, stay) => reportOutcome(this.context, group, stay),
      plan: () => this.#plan(),
      catchUp: async () => node.siteLogs.own?.barrier(),
      keepPairing: async () => {
        const { own } = node.siteLogs
        const handovers = () =>
          this.#volumes()
            .filter(siteOwnerOf)
            .flatMap(({ status: { handover } }) => (handover?.shutdownOf ? handover : []))
        const isFlushed = (): boolean => handovers().some(({ flushed }) => flushed)
        if (handovers().length === 0) return
        if (!isFlushed() && own?.status.leader) await own.barrier()
        await own?.keepPairing?.(isFlushed())
      },
      disconnectMirrors: async (role) => {
        const hooks = [...this.holders.values()].flatMap((one) => (one.role === role && one.hooks) || [])
        for (const result of await Promise.allSettled(hooks.map((one) => one.shutDown?.())))
          if (result.status === 'rejected') throw result.reason
      },
      publish: (change) => {
        this.#published = { ...this.#published, ...change }
        return this.#state()
      },
    }
  }
}
