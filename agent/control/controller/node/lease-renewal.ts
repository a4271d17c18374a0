import {
  derivedRenewalAnnotation,
  type LivenessRecorder,
  maxPauseMs,
  maxSkippedRenewals,
  nodeLeaseNamespace,
  renewalIntervalMs,
} from '../../../../api/object/node-lease.ts'
import { microTimestamp, millisOf } from '../../../../api/object/time.ts'
import { leases } from '../../../../api/schema/generated/resources.ts'
import type { Lease } from '../../../../api/schema/generated/types/coordination-v1.ts'
import { msUntilNextInterval } from '../../../../mesh/clock/interval-boundary.ts'
import { missedPulseMs, unheardMs } from '../../../../mesh/clock/mesh-timing.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { nameOf, namespaceOf } from '../../object/meta.ts'

/** The leader's newest renewal. It repeats what the leader has heard, so it is not a new sign of life. */
export interface LeaderRenewal {
  renewTime?: string
  nodes?: ReadonlySet<string>
}

/** A new leader hears every node within this time. Until then it renews the Leases that the former leader renewed. */
const takeoverMs = missedPulseMs

/**
 * Renews the Leases of the nodes that the leader hears over the mesh: at the start of its term, and at each 30 s mark
 * of cluster time, just before the pulse that carries the write to the sites. All Leases are renewed by one write,
 * the liveness record. An idle cluster skips most renewals; see api/resource/cache/DESIGN.md.
 */
export function leaseRenewalController(
  context: ControlContext,
  newest: LeaderRenewal,
  liveness: LivenessRecorder,
): ControllerDefinition {
  const { informers, clock, heard } = context
  const known = informers.of(leases)
  const startedMs = clock.monotonicMs()
  /** The last of the renewals that were skipped since the newest record, and their number. */
  let skipped: { nodes: ReadonlySet<string>; timeMs: number; count: number } | undefined
  return {
    name: 'node-lease-controller',
    account: 'node-controller',
    watches: [watch(leases, () => (liveness.isRequested ? ['request'] : []))],
    initial: ['all'],
    concurrency: 1,
    async reconcile(key) {
      if (key === 'request' && !liveness.isRequested) return undefined
      const nowMs = Math.floor(clock.nowMs())
      const nodes = new Set(aliveLeases().map(nameOf))
      const count = (skipped?.count ?? 0) + 1
      if (count <= maxSkippedRenewals && liveness.maySkip(nodes)) {
        skipped = { nodes, timeMs: nowMs, count }
      } else if (skipped && [...skipped.nodes].some((name) => !nodes.has(name))) {
        // The Lease of a node that fell silent must show when it was last alive, not when the pause began.
        await writeRecord(skipped.nodes, skipped.timeMs)
        return 100
      } else await writeRecord(nodes, nowMs)
      // Counted from before the write, so that a slow write does not skip a mark.
      return nowMs + msUntilNextInterval(nowMs, renewalIntervalMs) - clock.nowMs()
    },
  }

  function writeRecord(nodes: ReadonlySet<string>, timeMs: number): Promise<void> {
    skipped = undefined
    Object.assign(newest, { renewTime: microTimestamp(timeMs), nodes })
    return liveness.renew(nodes, timeMs)
  }

  function aliveLeases(): Lease[] {
    const heardMs = heard()
    const nowMs = clock.monotonicMs()
    const isTakingOver = nowMs - startedMs < takeoverMs
    return known.list().filter((lease) => {
      if (namespaceOf(lease) !== nodeLeaseNamespace) return false
      const atMs = heardMs.get(nameOf(lease))
      if (atMs !== undefined) return nowMs - atMs < unheardMs
      const intervalMs = renewalIntervalMs + (liveness.isPausedFor(nameOf(lease)) ? maxPauseMs : 0)
      return isTakingOver && isOurs(lease) && clock.nowMs() - millisOf(lease.spec?.renewTime) < intervalMs + takeoverMs
    })
  }
}

/** False for the Lease of a stock kubelet. */
const isOurs = ({ metadata }: Lease): boolean => metadata?.annotations?.[derivedRenewalAnnotation] === 'true'
