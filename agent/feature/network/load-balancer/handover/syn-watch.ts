import { addressOf } from '../../../../network/address/address.ts'
import { etherTypes } from '../../../../network/ethernet/neighbour-frames.ts'
import { openPacketSocket, synConditions, whileUp } from '../../../../network/ethernet/packet-socket.ts'
import { closeDescriptor, receive, setSocketOption } from '../../../../network/netlink/libc.ts'
import { uint32 } from '../../../../network/netlink/message.ts'

const [socketLevel, receiveBuffer] = [1, 8]
/** More than fit into the smallest receive buffer. */
const maxReads = 16

/** Notices that clients open connections, so that an idle node need not read its conntrack table. */
export class SynWatch {
  #sockets: number[] = []
  #watched = ''
  readonly #buffer = new Uint8Array(1)

  constructor(private readonly device: number) {}

  /** Throws SystemCallError. */
  watch(addresses: readonly string[]): void {
    if (addresses.join() === this.#watched) return
    this.close()
    for (const [length, ofFamily] of Map.groupBy(addresses.map(addressOf), (address) => address.length)) {
      const fd = openPacketSocket(
        this.device,
        length === 4 ? etherTypes.ipv4 : etherTypes.ipv6,
        synConditions(ofFamily),
      )
      this.#sockets.push(fd)
      // One SYN says as much as many, so the kernel may drop the rest.
      setSocketOption(fd, socketLevel, receiveBuffer, uint32(0))
    }
    this.#watched = addresses.join()
  }

  /** Whether a SYN has arrived since the last call. */
  hasSeenAny(): boolean {
    let count = 0
    for (const fd of this.#sockets)
      while (count < maxReads && whileUp(() => receive(fd, this.#buffer, 0)) !== undefined) count++
    return count > 0
  }

  close(): void {
    for (const fd of this.#sockets.splice(0)) closeDescriptor(fd)
    this.#watched = ''
  }
}
