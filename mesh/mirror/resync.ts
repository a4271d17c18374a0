/** Compares the marked regions with the standby, and sends the blocks that differ. New changes are forwarded meanwhile. */
import { blockHashes, differences } from './blocks.ts'
import type { Connection } from './connection.ts'
import { type Range, rangeOfRegion, regionsOf } from './geometry.ts'
import type { Limits } from './limits.ts'
import type { MessageOf } from './message.ts'
import type { Replica } from './replica.ts'
import type { Source } from './source.ts'

/**
 * The primary must forward its changes from the moment of this call. Every earlier change is marked, so the snapshot of
 * the marks is enough. Sweeps can unmark the regions that are done, so that the next resync does not repeat them.
 */
export async function resync(
  source: Source,
  connection: Connection,
  { chunkBytes, aheadChunks }: Limits,
  onProgress: (percent: number) => void,
  isStandbyFull = false,
): Promise<void> {
  const { geometry } = source.replica
  const { marked } = source.intents
  const regions = regionsOf(geometry, { offset: 0, length: geometry.sizeBytes }).filter((region) => marked.has(region))
  const pins = source.intents.pin(regions)
  if (isStandbyFull)
    for (const region of regions) await discardIfEmpty(source, connection, rangeOfRegion(geometry, region))
  const endOf = ({ offset, length }: Range): number => offset + length
  const asked: { chunk: Range; hashes: Promise<MessageOf<'hashes'>> }[] = []
  /** Everything before this offset has been asked for, or needs no comparison. */
  let next = 0
  let [askedRegions, doneRegions, percent] = [0, 0, 0]
  for (;;) {
    while (asked.length < aheadChunks && askedRegions < regions.length) {
      const range = rangeOfRegion(geometry, regions[askedRegions]!)
      const offset = Math.max(next, range.offset)
      const chunk = { offset, length: Math.min(chunkBytes, endOf(range) - offset) }
      if (chunk.length <= 0) askedRegions++
      else {
        asked.push({ chunk, hashes: connection.request({ type: 'compare', ...chunk, percent }, 'hashes') })
        next = endOf(chunk)
      }
    }
    const oldest = asked.shift()
    const unfinished = oldest ? Math.floor(oldest.chunk.offset / geometry.regionBytes) : Infinity
    while (regions[doneRegions]! < unfinished) pins.unpin(regions[doneRegions++]!)
    if (!oldest) return
    percent = Math.floor((100 * doneRegions) / regions.length)
    onProgress(percent)
    next = Math.max(next, await repair(source, oldest.chunk, await oldest.hashes))
  }
}

/** A full standby refuses the first write into a hole, and would otherwise never get to the space that deleted files have left. */
async function discardIfEmpty(source: Source, connection: Connection, range: Range): Promise<void> {
  await source.untilRoom()
  await source.turn.run(async () => {
    connection.assertOpen()
    if ((await source.replica.nextData(range)) >= range.offset + range.length)
      source.forward({ type: 'discard', ...range })
  })
}

/** Does not read a hole. Only a hole lies between the range and `nextData`. */
async function scan(replica: Replica, range: Range): Promise<{ bytes: Uint8Array; nextData: number }> {
  const nextData = await replica.nextData(range)
  const isHole = nextData >= range.offset + range.length
  return { bytes: isHole ? new Uint8Array(range.length) : await replica.readRange(range), nextData }
}

/** The standby's response to `compare`. */
export async function hashesOf(replica: Replica, range: Range): Promise<MessageOf<'hashes'>> {
  const { bytes, nextData } = await scan(replica, range)
  return { type: 'hashes', bytes: blockHashes(bytes, replica.geometry.blockBytes), nextData }
}

/**
 * Returns the end of a hole that both images have from the chunk on, or an earlier offset.
 *
 * The two images are read at different times, but no lock is needed: a byte that changes meanwhile is forwarded, and every
 * other byte is the same at both times.
 */
async function repair(source: Source, chunk: Range, theirs: MessageOf<'hashes'>): Promise<number> {
  await source.untilRoom()
  return source.turn.run(async () => {
    const { bytes, nextData } = await scan(source.replica, chunk)
    for (const change of differences(chunk.offset, bytes, theirs.bytes, source.replica.geometry.blockBytes))
      source.forward(change)
    return Math.min(nextData, theirs.nextData)
  })
}
