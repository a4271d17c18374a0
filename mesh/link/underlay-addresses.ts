import type { PeerAddresses } from './links.ts'

/**
 * Whether an address is one of the mesh itself, to which packets are carried over links: no way to a peer, since the link
 * would carry itself. Asked for each datagram.
 */
export type IsOverlayAddress = (host: string) => boolean

/** The addresses without those inside the mesh, whoever told them. */
export function underlayOnly({ udp, webSocket }: PeerAddresses, isInside: IsOverlayAddress): PeerAddresses {
  return {
    udp: udp.filter((endpoint) => !isInside(hostIn(`udp://${endpoint}`))),
    webSocket: webSocket.filter((url) => !isInside(hostIn(url))),
  }
}

/** An IPv6 address without its brackets; '' of what is no URL. */
function hostIn(url: string): string {
  return URL.parse(url)?.hostname.replace(/^\[|\]$/g, '') ?? ''
}
