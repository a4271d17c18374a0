import { verdictOf } from '../../../../api/object/site.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { AddressMetrics } from './metrics.ts'
import { AddressObserver, outageMs } from './observer.ts'
import { addressStatesCall, edgeOutagesCall, edgeRepeatMs, maxEdgeOutages } from './peer-rpc.ts'
import type { AddressStates } from './shared/address-state.ts'
import { outageWarnings } from './warnings.ts'

interface Needs {
  assignment: NodeAssignment
  mesh: NodeMesh & { uplink: { peer?: PeerKey; onChange(changed: () => void): () => void } }
  networkAccess: NetworkAccess
  log: Logger
}

export async function start(node: Needs): Promise<Started<{ addressStates: AddressStates }>> {
  const { mesh, networkAccess: access } = node
  const { clock, tunnels, uplink } = mesh
  const log = node.log.child('addresses')
  const observer = new AddressObserver({
    nodeName: node.assignment.nodeName,
    access,
    clock,
    log,
    workloadsOf: () => undefined,
    isHostDown: (name) =>
      verdictOf(access.nodes().find(({ metadata }) => metadata?.name === name)) === 'dead' || undefined,
  })
  addressStatesCall.serve(tunnels, async () => [...observer.current()])
  /** The outages that a peer has from this node. */
  let sent: { peer: PeerKey; summary: string; atMs: number } | undefined
  const reporter = new Reconciler({
    async reconcile() {
      const [{ peer }, outages] = [uplink, observer.outages().slice(0, maxEdgeOutages)]
      if (peer === undefined) return undefined
      if (sent && sent.peer !== peer) {
        // The former uplink may be down. Otherwise its copy expires.
        edgeOutagesCall.ask(tunnels, sent.peer, []).catch(() => {})
        sent = undefined
      }
      const summary = outages.map(({ id, reason }) => `${id} ${reason}`).join()
      if (summary !== (sent?.summary ?? '') || (sent && clock.monotonicMs() - sent.atMs >= edgeRepeatMs)) {
        await edgeOutagesCall.ask(tunnels, peer, outages)
        sent = outages.length > 0 ? { peer, summary, atMs: clock.monotonicMs() } : undefined
      }
      return observer.list().some(({ state }) => state === 'down') ? outageMs / 4 : undefined
    },
    failed: ({ message }) => log.debug('the outages of addresses were not reported', { error: message }),
    retry: { firstMs: 5000, maxMs: edgeRepeatMs },
    delaysWakeAfterFailure: true,
  })
  observer.onChange(() => reporter.wake())
  const unfollow = uplink.onChange(() => {
    // The peer may have restarted.
    if (sent) sent.atMs = Number.NEGATIVE_INFINITY
    reporter.wake()
  })
  const metrics = new AddressMetrics(observer)
  return {
    metrics: () => metrics.samples(),
    gives: { addressStates: observer },
    stop() {
      unfollow()
      // Not awaited, because a call to a lost uplink takes seconds to fail.
      void reporter.stop()
      return observer.stop()
    },
    warnings: () => outageWarnings(observer.outages()),
  }
}
