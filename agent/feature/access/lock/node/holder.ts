/** What every node does for the encrypted nodes of its cluster. */
import { dirname, join } from 'node:path'
import { verify } from 'hypercore-crypto'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { AdminRefusal, handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import { gauge } from '../../../../framework/metrics.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { ClusterHolder } from '../method/cluster-holder.ts'
import { HeldShares } from '../state/held-shares.ts'
import { approvalCall, depositCall, depositText } from '../state/peer-rpc.ts'
import { approveCall } from '../state/rpc.ts'
import { unlockRequested } from '../state/warnings.ts'
import { catchUpMs } from './departures.ts'
import type { LockContext } from './needs.ts'

function bytesOf(hex: unknown, length: number): Buffer {
  const bytes = Buffer.from(String(hex), 'hex')
  if (bytes.length !== length || bytes.toString('hex') !== hex) throw new Error('the share is malformed')
  return bytes
}

export async function startHolder(context: LockContext) {
  const { directory, mesh, members, departures, neighbourShares, liveKeyring, log } = context
  const { tunnels, links } = mesh
  const clusterShares = await HeldShares.open(join(dirname(directory.nodeKey), 'lock-shares.json'), log)
  const stores = [neighbourShares.held, clusterShares]
  const owners = () => stores.flatMap(({ all }) => all.map(({ owner }) => owner))
  const holder = new ClusterHolder(clusterShares, (owner) => mesh.nameOf(owner), systemClock, log)
  const stopServing = mesh.guests.serve(holder)
  const pruner = new Reconciler({
    async reconcile() {
      for (const owner of owners().filter((key) => departures.isRemoved(key)))
        for (const store of stores) await store.change(owner, () => undefined)
      return owners().every((owner) => members.node(owner)) ? undefined : catchUpMs
    },
    failed: ({ message }) => log.warn('the share of a removed node was not deleted', { error: message }),
    retry: 60_000,
  })
  const prune = () => owners().length > 0 && pruner.wake()
  neighbourShares.withholdFrom((owner) => departures.isRemoved(owner))
  const unsubscribe = members.onChange(prune)
  prune()

  depositCall.serve(tunnels, async ({ method, held }, owner) => {
    if (method !== 'neighbour' && (method !== 'cluster' || !liveKeyring)) throw new Error('it cannot hold such a share')
    const store = method === 'neighbour' ? neighbourShares.held : clusterShares
    if (!held) return store.change(owner, () => undefined)
    const { bootKey, share, signature } = held
    bytesOf(share, 32)
    if (!verify(depositText(owner), bytesOf(signature, 64), bytesOf(bootKey, 32)))
      throw new Error('the share is not signed')
    await store.change(owner, (present) => ({ ...present, owner, bootKey, share }))
    await neighbourShares.serve()
    prune()
  })
  approvalCall.serve(tunnels, async ({ owner, address }) => holder.approve(owner, address))

  const approve = handle(approveCall, async ({ node, address }) => {
    if (!liveKeyring) throw new AdminRefusal('an edge node cannot approve: run this command on a full peer')
    const owner = members.nodes.find(({ name }) => name === node)?.key
    if (owner === undefined) throw new AdminRefusal(`no node is named ${node}: skein node list shows them`)
    if (holder.approve(owner, address)) return
    const peers = members.nodes.filter(({ key, role }) => role === 'peer' && key !== links.self && key !== owner)
    const asked = peers.map(
      async ({ key }) => (await approvalCall.ask(tunnels, key, { owner, address })) || Promise.reject(),
    )
    await Promise.any(asked).catch(() => {
      throw new AdminRefusal(
        `${node} has not asked a reachable node from ${address} in the last 10 minutes: copy the command from the warning unlock-requested`,
      )
    })
  })
  return {
    admin: [approve],
    warnings: () => holder.waiting.map(({ node, address }) => unlockRequested(node, address)),
    metrics: () => [
      gauge('skein_lock_held_shares', 'Unlock shares that this node holds for other nodes.', owners().length),
    ],
    async stop() {
      stopServing()
      unsubscribe()
      await pruner.stop()
    },
  } satisfies Started
}
