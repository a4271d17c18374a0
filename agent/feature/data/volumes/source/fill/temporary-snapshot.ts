import type { HeldVolume } from '../../holder/plugin.ts'

export const temporaryPrefix = 'temp-'

/** Aborted when a mirror must be unmounted, which an open snapshot would prevent. Readers of other volumes continue. */
export function untilHandover(held: HeldVolume): Disposable & { signal: AbortSignal } {
  const moving = new AbortController()
  const check = () => {
    if (!held.isPrimary || held.volume.status.handover) moving.abort(new Error('the volume is moving to another node'))
  }
  const timer = held.image.record.isLayered ? setInterval(check, 500) : undefined
  return { signal: moving.signal, [Symbol.dispose]: () => clearInterval(timer) }
}

/** A snapshot of the current data, until it is disposed. The next agent deletes one that a killed agent has left. */
export async function temporarySnapshot(
  held: HeldVolume | undefined,
  name: string,
): Promise<AsyncDisposable & { path: string; signal: AbortSignal }> {
  const notPrimary = () =>
    new Error("this node is not the volume's primary, or has not mounted it: see skein volumes list")
  if (!held?.isPrimary) throw notPrimary()
  const { path } = await held.exclusively(async () => {
    if (!held.isPrimary) throw notPrimary()
    await held.image.deleteSnapshot(name)
    return held.image.snapshot(name)
  })
  const reading = untilHandover(held)
  return {
    path,
    signal: reading.signal,
    async [Symbol.asyncDispose]() {
      reading[Symbol.dispose]()
      await held.image
        .deleteSnapshot(name)
        .catch(({ message }: Error) => held.log.warn('a temporary snapshot was not deleted', { name, error: message }))
    },
  }
}
