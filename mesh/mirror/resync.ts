/** Compares the marked regions with the standby, and sends the blocks that differ. New changes are forwarded meanwhile. */
import { blockHashes, differences } from './blocks.ts'
import type { Connection } from './connection.ts'
import { type Range, rangeOfRegion } from './geometry.ts'
import type { MessageOf } from './message.ts'
import type { Replica } from './replica.ts'
import type { Source } from './source.ts'

/** The primary must already forward its changes. Every earlier change is marked, so the snapshot of the marks is enough. */
export async function resync(source: Source, connection: Connection, chunkBytes: number): Promise<void> {
  const { geometry } = source.replica
  const { marked } = source.intents
  for (let offset = 0; offset < geometry.sizeBytes;) {
    const region = Math.floor(offset / geometry.regionBytes)
    const range = rangeOfRegion(geometry, region)
    const end = range.offset + range.length
    if (!marked.has(region)) offset = end
    else offset = await repair(source, connection, { offset, length: Math.min(chunkBytes, end - offset) })
  }
}

/** The standby's response to `compare`. */
export async function hashesOf(replica: Replica, { offset, length }: Range): Promise<MessageOf<'hashes'>> {
  const bytes = blockHashes(await replica.readRange({ offset, length }), replica.geometry.blockBytes)
  return { type: 'hashes', bytes, nextData: await replica.nextData(offset + length) }
}

/**
 * Returns where to continue: after the chunk, and after any hole that both images have there.
 *
 * The two images are read at different times, but no lock is needed: a byte that changes meanwhile is forwarded, and every
 * other byte is the same at both times.
 */
async function repair(source: Source, connection: Connection, chunk: Range): Promise<number> {
  const { replica } = source
  await source.untilRoom()
  const theirs = await connection.request({ type: 'compare', ...chunk }, 'hashes')
  await source.turn.run(async () => {
    const bytes = await replica.readRange(chunk)
    for (const change of differences(chunk.offset, bytes, theirs.bytes, replica.geometry.blockBytes))
      source.forward(change)
  })
  const end = chunk.offset + chunk.length
  return Math.max(end, Math.min(theirs.nextData, await replica.nextData(end)))
}
