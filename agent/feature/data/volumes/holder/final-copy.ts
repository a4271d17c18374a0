/** A deleted volume's copies get its last writes before they are shelved, because the primary's image may give way first. */
import type { HeldState } from './held-state.ts'

/** How long after the deletion a copy still accepts versions. */
const windowMs = 30_000

interface FinalCopy {
  trashedAt: string | undefined
  isDone: boolean
  done: Promise<void>
}

const finalCopies = new WeakMap<HeldState, FinalCopy>()

function windowLeftMs({ volume: { status }, record }: HeldState): number {
  if (status.trashedAt === undefined || status.copies.length === 0 || record?.isShelved) return 0
  return Math.max(0, windowMs - Math.abs(Date.now() - Date.parse(status.trashedAt)))
}

/** Starts the primary's final copy, once for each deletion. It takes the holder's lock, so do not wait for it under that lock. */
export function finalCopyOf(held: HeldState): FinalCopy | undefined {
  const leftMs = windowLeftMs(held)
  if (held.role !== 'primary' || leftMs === 0) return undefined
  const { trashedAt, copies } = held.volume.status
  const known = finalCopies.get(held)
  if (known?.trashedAt === trashedAt) return known
  const signal = AbortSignal.timeout(leftMs)
  const done = Promise.allSettled((held.hooks ?? []).map((hooks) => hooks.copyNow?.(copies, signal))).then(() => {
    started.isDone = true
    held.wake()
  })
  const started: FinalCopy = { trashedAt, isDone: false, done }
  finalCopies.set(held, started)
  return started
}

/** How long the image must still stay off the shelf, if at all. */
export function shelfDelayMs(held: HeldState): number | undefined {
  const isAwaited = held.role === 'copy' || finalCopyOf(held)?.isDone === false
  return (isAwaited && windowLeftMs(held)) || undefined
}
