/** The mirror process holds a primary's writes while its disk is full. */
import { succeeds } from '../image/program.ts'
import type { HeldState } from './held-state.ts'

export const waitsForSpace = (held: HeldState | undefined): boolean =>
  held?.role === 'primary' && held.record !== undefined && held.image.isDiskFull === true

/**
 * Fails the held writes if only killed pods or a purge wait for them. Otherwise a person could not delete the volume to make room.
 * It runs beside the holder, which those writes may block.
 */
export async function releaseHeldWrites(held: HeldState): Promise<void> {
  const users = held.users()
  if (users.length > 0 ? !users.every(({ isKilled }) => isKilled) : !held.stored.status.purged) return
  if (held.layer) await held.layer.abort()
  else {
    // It cannot finish before the close, so the holder repeats it.
    void succeeds(held.killUsers())
    await held.image.abort?.()
  }
  held.wake()
}
