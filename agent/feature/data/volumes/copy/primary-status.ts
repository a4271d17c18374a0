/** What a primary says of its copies, in its report and in the Volume. */
import { overdueAfterMs } from '../decision/loss.ts'
import type { HolderReport } from '../holder/report.ts'
import { behindSinceMs, type Freshness, lagSeconds } from './lag.ts'
import type { Sender } from './sender.ts'
import type { VolumeContext } from './volume-context.ts'

type Senders = ReadonlyMap<string, Sender>

export function reportCopies(
  { held, store }: VolumeContext,
  senders: Senders,
  freshness: Freshness,
): Partial<HolderReport> {
  const copies = held.volume.status.copies.map((node) => {
    const newest = store.cached.primary?.copies[node]?.newest
    const { error, isStarting } = senders.get(node) ?? {}
    return { node, lagSeconds: newest && lagSeconds(freshness, newest), error, ...(isStarting && { isStarting }) }
  })
  const transfers = [...senders].flatMap(([to, { progress }]) => {
    if (!progress) return []
    const { sentBytes, totalBytes } = progress
    return { to, sentBytes, totalBytes: totalBytes && Math.max(sentBytes, totalBytes) }
  })
  return { copies, transfers }
}

/**
 * A copy that hears nothing assumes that the volume is idle. If that is wrong, the primary says so in the Volume, so that a later
 * failover knows what it loses. That takes one write when an outage begins, and one when it ends.
 */
export async function publishBehind(
  { held, store }: VolumeContext,
  senders: Senders,
  freshness: Freshness,
): Promise<void> {
  const { spec, status } = held.volume
  const entries = status.copies.flatMap((node) => {
    const [newest, sender] = [store.cached.primary?.copies[node]?.newest, senders.get(node)]
    const sinceMs = newest && behindSinceMs(freshness, newest)
    if (sinceMs === undefined) return []
    const since = new Date(sinceMs).toISOString()
    const isOverdue = !sender?.progress && freshness.nowMs - sinceMs > overdueAfterMs(spec.policy.everySeconds)
    const isBehind = sender?.error !== undefined || isOverdue || status.behindSince?.[node] === since
    return isBehind ? [[node, since] as const] : []
  })
  const behindSince = entries.length > 0 ? Object.fromEntries(entries) : undefined
  if (Bun.deepEquals(behindSince, status.behindSince)) return
  await held.update((state) => (state.epoch === freshness.epoch ? { ...state, behindSince } : undefined))
}
