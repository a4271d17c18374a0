import { isReason } from '../../../../api/object/api-error.ts'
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
import type { Writer } from '../../controller-runtime/writer.ts'
import { nameOf, namespaceOf } from '../../object/meta.ts'

/** Renews all Node Leases with one write. */
export interface Liveness {
  writer: LivenessRecorder
  /** Whether every member derives Leases from the liveness record. */
  isSupported(): boolean
  /** Whether every member can ask for paused renewals to resume. */
  mayPause(): boolean
}

/** The leader's newest renewal. It repeats what the leader has heard, so it is not a new sign of life. */
export interface LeaderRenewal {
  renewTime?: string
  nodes?: ReadonlySet<string>
}

/** A new leader hears every node within this time. Until then it renews the Leases that the former leader renewed. */
const takeoverMs = missedPulseMs

/**
 * Renews the Leases of the nodes that the leader hears over the mesh: at the start of its term, and at each 30 s mark
 * of cluster time, just before the pulse that carries the write to the sites. It writes the liveness record, or every
 * Lease while a member runs an earlier release. An idle cluster skips most renewals; see api/resource/cache/DESIGN.md.
 */
export function leaseRenewalController(
  context: ControlContext,
  newest: LeaderRenewal,
  liveness?: Liveness,
): ControllerDefinition {
  const { informers, clock, heard } = context
  const known = informers.of(leases)
  const startedMs = clock.monotonicMs()
  /** The last of the renewals that were skipped since the newest record, and their number. */
  let skipped: { nodes: ReadonlySet<string>; timeMs: number; count: number } | undefined
  // A node with an earlier release writes its Lease when it starts, which ends the use of the record at once.
  const mustStoreLeases = () => liveness?.writer.hasRecord === true && !liveness.isSupported()
  return {
    name: 'node-lease-controller',
    account: 'node-controller',
    watches: [
      watch(leases, () => (mustStoreLeases() ? ['all'] : [])),
      watch(leases, () => (liveness?.writer.isRequested ? ['request'] : [])),
    ],
    initial: ['all'],
    concurrency: 1,
    async reconcile(key, writer) {
      if (key === 'request' && !liveness?.writer.isRequested) return undefined
      if (mustStoreLeases()) {
        await liveness?.writer.storeLeases()
        // The renewal needs the new resourceVersions from the informer.
        return 100
      }
      const nowMs = Math.floor(clock.nowMs())
      const alive = aliveLeases()
      const nodes = new Set(alive.map(nameOf))
      const count = (skipped?.count ?? 0) + 1
      if (!liveness?.isSupported()) {
        const renewTime = beginRenewal(nodes, nowMs)
        await Promise.all(alive.map((lease) => renewStored(lease, renewTime, writer)))
      } else if (count <= maxSkippedRenewals && liveness.writer.maySkip(nodes)) {
        skipped = { nodes, timeMs: nowMs, count }
      } else if (skipped && [...skipped.nodes].some((name) => !nodes.has(name))) {
        // The Lease of a node that fell silent must show when it was last alive, not when the pause began.
        await writeRecord(liveness, skipped.nodes, skipped.timeMs)
        return 100
      } else await writeRecord(liveness, nodes, nowMs)
      // Counted from before the write, so that a slow write does not skip a mark.
      return nowMs + msUntilNextInterval(nowMs, renewalIntervalMs) - clock.nowMs()
    },
  }

  function beginRenewal(nodes: ReadonlySet<string>, timeMs: number): string {
    skipped = undefined
    return Object.assign(newest, { renewTime: microTimestamp(timeMs), nodes }).renewTime
  }

  function writeRecord({ writer, mayPause }: Liveness, nodes: ReadonlySet<string>, timeMs: number): Promise<void> {
    beginRenewal(nodes, timeMs)
    return writer.renew(nodes, timeMs, { mayPause: mayPause() })
  }

  function aliveLeases(): Lease[] {
    const heardMs = heard()
    const nowMs = clock.monotonicMs()
    const isTakingOver = nowMs - startedMs < takeoverMs
    return known.list().filter((lease) => {
      if (namespaceOf(lease) !== nodeLeaseNamespace) return false
      const atMs = heardMs.get(nameOf(lease))
      if (atMs !== undefined) return nowMs - atMs < unheardMs
      const intervalMs = renewalIntervalMs + (liveness?.writer.isPausedFor(nameOf(lease)) ? maxPauseMs : 0)
      return isTakingOver && isOurs(lease) && clock.nowMs() - millisOf(lease.spec?.renewTime) < intervalMs + takeoverMs
    })
  }

  async function renewStored(lease: Lease, renewTime: string, writer: Writer): Promise<void> {
    if (renewTime <= (lease.spec?.renewTime ?? '')) return
    try {
      await writer.update(leases, { ...lease, spec: { ...lease.spec, renewTime } })
    } catch (error) {
      // Its node has renewed it, or is gone.
      const isSettled = isReason(error, 'Conflict') || isReason(error, 'NotFound')
      if (!isSettled) context.log.debug('failed to renew a Lease', { error: String(error) })
    }
  }
}

/** False for the Lease of a stock kubelet. */
const isOurs = ({ metadata }: Lease): boolean => metadata?.annotations?.[derivedRenewalAnnotation] === 'true'
