import { pipeline, Readable } from 'streamx'
import type { Links, PeerKey } from '../link/links.ts'
import { knownFeatureLevel } from '../log/codec/feature-level.ts'
import type { Tunnels } from '../tunnel/tunnels.ts'
import type { LogIdentity } from './handshake.ts'
import { assertSameLog, metadataOf, openAtAny, preferring } from './operations-tunnel.ts'

const purpose = 'state'
/** Images served at once: each holds on to the state of a moment. */
const maxServed = 2

/** The state above the log, as it goes from one node to another. */
export interface StateImages {
  /** This node's, as bytes; undefined while there is none. */
  image(): AsyncIterable<Uint8Array> | undefined
  /** Makes a peer's this node's own, durably. Resolves with the number of operations that it has applied, at least `minApplied`. */
  adopt(chunks: AsyncIterable<Uint8Array>, minApplied?: number): Promise<number>
  /** Operations that the state here has applied; undefined when there is none. */
  applied(): Promise<number | undefined>
  /** The blocks that hold its current values. Without one of them the state cannot be opened. */
  required(): Promise<readonly number[]>
  /** Operations that its history shows, the most wanted first. */
  wanted(): Promise<readonly number[]>
}

/**
 * Serves this node's state to peers. One that has operations up to where this node has all of them since gets an empty
 * stream: it needs no more than those (`floor`: from there on they are all here).
 */
export function serveState(
  tunnels: Tunnels,
  identity: LogIdentity,
  log: () => { readonly floor: number; readonly featureLevel: number },
  image: () => AsyncIterable<Uint8Array> | undefined,
): void {
  let served = 0
  tunnels.accept(purpose, (tunnel, { metadata }) => {
    assertSameLog(identity, metadata)
    const has = metadata?.has
    tunnel.on('error', () => {})
    if (has !== undefined && Number(has) >= log().floor) {
      tunnel.end(undefined)
      return
    }
    // A node that names no level cannot read any image. It would ask again and again, and use up the limit below.
    if (metadata?.level === undefined)
      throw new Error(`the cluster's state needs feature level ${log().featureLevel}: upgrade this node`)
    if (served >= maxServed)
      throw new Error(`${served} peers are already fetching the state from this node: try another node`)
    const chunks = image()
    if (chunks === undefined) throw new Error('this node has no state yet')
    served++
    // The other end tells what failed, if anything: an image that is cut short is no image.
    pipeline(Readable.from(chunks as AsyncIterable<Uint8Array>), tunnel, () => served--)
  })
}

/**
 * Passes a peer's image to `read`. Resolves with undefined when operations are all that this node needs. `has`: how many it has,
 * undefined for a node that has no state at all.
 */
export async function fetchState<Result>(
  links: Links,
  tunnels: Tunnels,
  identity: LogIdentity,
  preferred: PeerKey | null,
  has: number | undefined,
  read: (chunks: AsyncIterable<Uint8Array>) => Promise<Result>,
): Promise<Result | undefined> {
  const metadata = {
    ...metadataOf(identity),
    level: `${knownFeatureLevel}`,
    ...(has !== undefined && { has: `${has}` }),
  }
  const { stream: tunnel } = await openAtAny(links, tunnels, { purpose, metadata }, preferring(preferred))
  tunnel.end(undefined)
  const chunks = tunnel[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>
  try {
    const first = await chunks.next()
    return first.done ? undefined : await read(startingWith(first.value, chunks))
  } finally {
    // An image that is left unread would count against the peer's limit for as long as the link lasts.
    tunnel.destroy()
  }
}

async function* startingWith(first: Uint8Array, rest: AsyncIterator<Uint8Array>): AsyncIterable<Uint8Array> {
  yield first
  for (let next = await rest.next(); !next.done; next = await rest.next()) yield next.value
}
