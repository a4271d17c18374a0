import { isIP } from 'node:net'
import type { LinkStatus, PeerKey } from '../../../../mesh/link/links.ts'

/** The address of each neighbour on the local network. */
export type KnownNeighbours = Readonly<Record<PeerKey, string>>

/**
 * A neighbour is a member that this node was last linked to on a local network, at the member's own address. An address
 * alone proves nothing, because many sites use the same subnet.
 * @param addressesOf the addresses that a member has announced; undefined for a removed member
 */
export function updateNeighbours(
  known: KnownNeighbours,
  links: readonly LinkStatus[],
  addressesOf: (peer: PeerKey) => string[] | undefined,
): KnownNeighbours {
  const updated = new Map(Object.entries(known))
  for (const { peer, state, isIdle, isLocal, host } of links) {
    if (state !== 'connected' || isIdle || host === undefined) continue
    if (isLocal) updated.set(peer, host)
    else if (host !== known[peer]) updated.delete(peer)
  }
  return Object.fromEntries(
    [...updated].filter(([peer, address]) => {
      const announced = addressesOf(peer)
      // A host lists no address while its switch is off, and may announce that when the switch is back.
      return announced?.length === 0 ? address === known[peer] : announced?.includes(address)
    }),
  )
}

/** Throws if the text is not JSON. */
export function parseNeighbours(text: string): KnownNeighbours {
  return Object.fromEntries(Object.entries<string>(JSON.parse(text)).filter(([, address]) => isIP(address) !== 0))
}
