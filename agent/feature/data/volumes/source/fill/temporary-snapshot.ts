import type { HeldVolume } from '../../holder/plugin.ts'
import type { SnapshotFolder } from '../../image/image.ts'

export const temporaryPrefix = 'temp-'

/** Aborted when a mirror must be unmounted, which an open snapshot would prevent, or when the volume's writes need the snapshot's room. */
export function untilHandover(held: HeldVolume): Disposable & { signal: AbortSignal } {
  const { image } = held
  const moving = new AbortController()
  const check = () => {
    if (image.record.isLayered && (!held.isPrimary || held.volume.status.handover))
      moving.abort(new Error('the volume is moving to another node'))
    if (image.isDiskFull) moving.abort(new Error("the server's disk is full: free some space"))
  }
  const timer = setInterval(check, 500)
  return { signal: moving.signal, [Symbol.dispose]: () => clearInterval(timer) }
}

/** A snapshot of the current data, until it is disposed. The next agent deletes one that a killed agent has left. */
export async function temporarySnapshot(
  held: HeldVolume | undefined,
  name: string,
): Promise<AsyncDisposable & { name: string; signal: AbortSignal }> {
  const notPrimary = () =>
    new Error("this node is not the volume's primary, or has not mounted it: see skein volumes list")
  if (!held?.isPrimary) throw notPrimary()
  await held.exclusively(async () => {
    if (!held.isPrimary) throw notPrimary()
    await held.image.deleteSnapshot(name)
    return held.image.snapshot(name)
  })
  const reading = untilHandover(held)
  return {
    name,
    signal: reading.signal,
    async [Symbol.asyncDispose]() {
      reading[Symbol.dispose]()
      await held.image
        .deleteSnapshot(name)
        .catch(({ message }: Error) => held.log.warn('a temporary snapshot was not deleted', { name, error: message }))
    },
  }
}

/** The files of a temporary snapshot, in a folder with its name. */
export async function temporaryFolder(
  held: HeldVolume | undefined,
  name: string,
): Promise<SnapshotFolder & { signal: AbortSignal }> {
  await using opening = new AsyncDisposableStack()
  const { signal } = opening.use(await temporarySnapshot(held, name))
  const { path } = opening.use(await held!.image.openSnapshot(name))
  const opened = opening.move()
  return { path, signal, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}
