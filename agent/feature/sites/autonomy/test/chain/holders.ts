/** The product's volume holders, composed as in volumes/node/engine.ts, and the worker's mounts. */

import { createInformer } from '../../../../../../api/client/reflector.ts'
import { replicatedVolumes } from '../../../../../../api/object/volume-kind.ts'
import { pods } from '../../../../../../api/schema/generated/resources.ts'
import { nameOf, uidOf } from '../../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { withSiteVolumes } from '../../../../../control/volume-state/client.ts'
import { withOwnRecord } from '../../../../../control/volume-state/copies.ts'
import type { Peers } from '../../../../../framework/peer-rpc.ts'
import type { SiteLogs } from '../../../../../framework/state/site-logs.ts'
import type { ReplicatedUsers } from '../../../../../worker/replicated-users.ts'
import { lingerMs } from '../../../../../worker/shutdown/graceful-shutdown.ts'
import type { PodSuspension } from '../../../../../worker/shutdown/pod-suspension.ts'
import type { VolumeUser } from '../../../../../worker/volume-users.ts'
import { NodeHolders } from '../../../../data/volumes/holder/node-holders.ts'
import type { HolderContext } from '../../../../data/volumes/holder/plugin.ts'
import type { HolderRoutes } from '../../../../data/volumes/holder/routes.ts'
import { VolumeShutdown } from '../../../../data/volumes/shutdown/volume-shutdown.ts'
import { startContacts } from '../../../../data/volumes/site/contact.ts'
import { startKeeper } from '../../../../data/volumes/site/keeper.ts'
import type { AgentParts } from '../simulator/agent.ts'
import { namespace } from '../simulator/objects.ts'
import { holdCopies } from './copies.ts'
import { mirrorPlugin } from './mirrors.ts'
import type { Server, Stop } from './server.ts'

interface Needs extends AgentParts {
  siteLogs: SiteLogs
  peers: Omit<Peers, 'links'>
  holderReports: HolderRoutes
}

/** Resolves with the function that prepares the volumes for a stop. */
export async function startHolders(server: Server, node: Needs): Promise<(how: Stop) => Promise<void>> {
  const { name: nodeName, links } = server
  const { siteLogs, holderReports, podGates, log } = node
  const client = node.localApi.client('system:skein:volume-holder')
  const volumes = createInformer(client, replicatedVolumes, { log })
  const users = usersOn(server, node)
  const volume = (name: string) => withOwnRecord(volumes.get(name)!, siteLogs)
  const own = new NodeHolders(
    {
      nodeName,
      images: server.images as never,
      reports: holderReports,
      stored: withSiteVolumes(client, siteLogs).resource(replicatedVolumes),
      users,
      events: { record() {} },
      plugins: [
        { hold: (held) => holdCopies(server.faults.affectingVolume(held), links!) },
        mirrorPlugin(server, node as never),
        await startContacts({ node } as never),
      ],
      isShuttingDown: (): boolean => shutdown.isShuttingDown,
      isKnown: () => true,
      canMirror: () => server.canMirror,
      logId: server.logId,
      suspension: users.shutdown,
      log,
    },
    volume,
  )
  const context: Partial<HolderContext> = {
    nodeName,
    node: { ...node, replicatedUsers: users } as never,
    peers: node.peers as never,
    volume,
    siteOf: () => server.site.name,
    held: (name) => own.holders.get(name),
    allHeld: () => [...own.holders.values()],
    log,
  }
  const machine = { bootId: () => `${server.bootedMs}`, isStopping: async () => false }
  const shutdown = new VolumeShutdown(context as HolderContext, own.holders, machine)
  const changed = () => {
    for (const volume of volumes.list()) own.changed(nameOf(volume))
  }
  volumes.addHandler({ added: changed, updated: changed })
  siteLogs.onChange(changed)
  startKeeper({ nodeName, client, volumes, siteLogs, log })
  holderReports.connect({ reports: ({ volume }) => own.reports(volume), purge: async () => {} })
  const wake = () => {
    for (const held of own.holders.values()) held.wake()
  }
  server.wakeHolders = wake
  podGates.gates.add({
    podsChanged() {
      if (!users.isUsed('')) wake()
    },
    hold(pod) {
      try {
        if (claimNamesOf(pod).includes('data')) own.mountPath(volumes.list().map(nameOf)[0] ?? '')
        return undefined
      } catch (error) {
        return { reason: 'ContainerCreating', message: String(error) }
      }
    },
  })
  return async (how) => {
    if (how === 'poweroff') await shutdown.linger(lingerMs)
    if (how !== 'agent stopping') await shutdown.shutDown({ totalMs: 60_000, podsMs: 30_000 })
    await shutdown.beforeAgentStops().catch(({ message }) => log.warn(message))
  }
}

/** The shop has one volume. */
function usersOn(server: Server, { podGates, siteSwitch }: Needs): Omit<ReplicatedUsers, 'provide' | 'shares'> {
  const running = () => server.volumeUsers
  const local = () => podGates.worker?.localPods()?.flatMap(({ pod }) => pod ?? []) ?? []
  const suspension = { hold: () => ({ reason: 'NodeShutdown', message: '' }) }
  const shutdown: Partial<PodSuspension> = {
    pods: local,
    async suspend(some) {
      podGates.gates.add(suspension)
      await Bun.sleep(500)
      for (const pod of some) server.stopContainer(uidOf(pod))
      podGates.podsChanged()
    },
    resume() {
      podGates.gates.delete(suspension)
      podGates.worker?.wakeHeld()
    },
    async remove(some) {
      const stored = siteSwitch.client(`system:node:${server.name}`).resource(pods, namespace)
      const left = local().filter((pod) => some.map(uidOf).includes(uidOf(pod)))
      await Promise.allSettled(
        left.map((pod) => stored.delete(nameOf(pod), { gracePeriodSeconds: 0, preconditions: { uid: uidOf(pod) } })),
      )
      return left.length === 0
    },
  }
  return {
    shutdown: shutdown as PodSuspension,
    evictionThresholds: [],
    isUsed: () => running().length > 0,
    of: () => running().map((pod) => ({ pod, freezer: '/nonexistent/cgroup/freezer' }) as VolumeUser),
    async kill() {
      for (const pod of running()) {
        server.stopContainer(uidOf(pod))
        server.exited.set(uidOf(pod), pod)
        podGates.worker?.wakeHeld()
      }
      // A killed process exits only when its I/O has ended.
      while (server.mirror.isHolding) await Bun.sleep(500)
    },
    retryMounts: () => podGates.worker?.wakeHeld(),
  }
}
