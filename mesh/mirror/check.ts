/** Finds and repairs silent damage. Each image keeps a hash of the regions that have not changed since their last check. */
import { blockHashes, differences, hashOf } from './blocks.ts'
import type { Connection } from './connection.ts'
import { rangeOfRegion } from './geometry.ts'
import type { Inspection } from './message.ts'
import type { Replica } from './replica.ts'
import type { Source } from './source.ts'

export type Verdict =
  | 'equal'
  | 'primary-repaired'
  | 'standby-repaired'
  /** The images differ, and nothing tells which is right. Neither is changed. */
  | 'undecided'
  /** Neither image has what was stored. Neither is changed. */
  | 'both-damaged'
  /** The region is being written, or the standby is not in sync. Try again later. */
  | 'busy'

const trust: Record<Inspection['state'], number> = { damaged: -1, unknown: 0, intact: 1 }

export function verdictOf(primary: Inspection, standby: Inspection): Verdict {
  const [own, theirs] = [trust[primary.state], trust[standby.state]]
  // Equal images are damaged if a resync has copied the damage. The copy then has no hash.
  if (Buffer.compare(primary.bytes, standby.bytes) === 0) return own + theirs < 0 ? 'both-damaged' : 'equal'
  if (own === theirs) return own === trust.damaged ? 'both-damaged' : 'undecided'
  return own > theirs ? 'standby-repaired' : 'primary-repaired'
}

/** Reads a region from the disk, and compares it with its stored hash. */
export async function inspect(replica: Replica, region: number): Promise<Inspection & { data?: Uint8Array }> {
  const data = await replica.readUncached(rangeOfRegion(replica.geometry, region))
  if (!data) return { state: 'damaged', bytes: new Uint8Array() }
  const bytes = blockHashes(data, replica.geometry.blockBytes)
  const stored = await replica.storedHash(region)
  return { state: !stored ? 'unknown' : hashOf(bytes).equals(stored) ? 'intact' : 'damaged', bytes, data }
}

/**
 * Reads without blocking writes, and acts only if the region is still unmarked, which proves that nothing has changed.
 * A repair is not marked, because a resync after a crash would copy the primary's damage to the standby.
 */
export function check(source: Source, connection: Connection, region: number): Promise<Verdict> {
  const { replica, intents } = source
  const { blockBytes } = replica.geometry
  const range = rangeOfRegion(replica.geometry, region)
  return intents.withoutSweeping([region], async () => {
    if (intents.marked.has(region)) return 'busy'
    const theirs = await connection.request({ type: 'inspect', region }, 'inspected')
    const own = await inspect(replica, region)
    const verdict = verdictOf(own, theirs)
    const fetched = verdict === 'primary-repaired' && (await connection.request({ type: 'fetch', region }, 'fetched'))
    return source.turn.run(async () => {
      connection.assertOpen()
      if (intents.marked.has(region)) return 'busy'
      if (fetched) {
        if (Buffer.compare(blockHashes(fetched.bytes, blockBytes), theirs.bytes) !== 0) return 'busy'
        for (const change of differences(range.offset, fetched.bytes, own.bytes, blockBytes))
          await replica.apply(change)
      } else if (verdict === 'standby-repaired') {
        for (const change of differences(range.offset, own.data!, theirs.bytes, blockBytes)) source.forward(change)
      } else if (verdict !== 'equal') return verdict

      const hash = hashOf(fetched ? theirs.bytes : own.bytes)
      if (theirs.state !== 'intact') connection.send({ type: 'store-hash', region, bytes: hash })
      if (own.state !== 'intact') await replica.storeHash(region, hash)
      return verdict
    })
  })
}
