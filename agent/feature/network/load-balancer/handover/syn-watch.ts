import { addressOf, formatAddress } from '../../../../network/address/address.ts'
import { ethernetBytes, etherTypes } from '../../../../network/ethernet/neighbour-frames.ts'
import { openPacketSocket, synConditions, whileUp } from '../../../../network/ethernet/packet-socket.ts'
import { closeDescriptor, receive } from '../../../../network/netlink/libc.ts'
import type { Connection } from './connection-pages.ts'

/** For each socket and call. A socket's buffer holds more, so a lost SYN implies that this limit was reached. */
const maxReads = 64

export interface SeenSyns {
  opened: [address: string, Connection][]
  /** More SYNs have arrived than were read. */
  isIncomplete: boolean
}

/** Sees clients open connections. That is sooner than the conntrack table could be read, and costs an idle node nothing. */
export class SynWatch {
  #sockets: { fd: number; addressBytes: number }[] = []
  #watched = ''
  readonly #frame = Buffer.alloc(64)

  constructor(private readonly device: number) {}

  /** Throws SystemCallError. */
  watch(addresses: readonly string[]): void {
    if (addresses.join() === this.#watched) return
    this.close()
    for (const [addressBytes, ofFamily] of Map.groupBy(addresses.map(addressOf), ({ length }) => length)) {
      const type = addressBytes === 4 ? etherTypes.ipv4 : etherTypes.ipv6
      this.#sockets.push({ fd: openPacketSocket(this.device, type, synConditions(ofFamily)), addressBytes })
    }
    this.#watched = addresses.join()
  }

  /** The SYNs since the last call. */
  read(): SeenSyns {
    const seen: SeenSyns = { opened: [], isIncomplete: false }
    const frame = this.#frame
    for (const { fd, addressBytes } of this.#sockets) {
      // Both addresses come directly before the TCP header.
      const tcpAt = ethernetBytes + (addressBytes === 4 ? 20 : 40)
      let count = 0
      for (; count < maxReads && whileUp(() => receive(fd, frame, 0)) !== undefined; count++) {
        const client = Uint8Array.from(frame.subarray(tcpAt - 2 * addressBytes, tcpAt - addressBytes))
        const connection = { client, clientPort: frame.readUInt16BE(tcpAt), port: frame.readUInt16BE(tcpAt + 2) }
        seen.opened.push([formatAddress(frame.subarray(tcpAt - addressBytes, tcpAt)), connection])
      }
      seen.isIncomplete ||= count === maxReads
    }
    return seen
  }

  close(): void {
    for (const { fd } of this.#sockets.splice(0)) closeDescriptor(fd)
    this.#watched = ''
  }
}
