import { isRoutine, type Message } from '../raft/message.ts'
import { decodeMessage, encodeMessage } from './codec/message-codec.ts'
import type { RaftDriver } from './driver/raft-driver.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { decodeDatagram, encodeDatagram } from './proposal/datagram.ts'
import type { Proposals } from './proposal/proposals.ts'
import type { Transport } from './transport.ts'

export function sendRaftMessage(transport: Transport, message: Message): void {
  transport.send(message.to, encodeDatagram({ kind: 'raft', message: encodeMessage(message) }), isRoutine(message))
}

/** Dispatches the transport's datagrams and link events. A damaged datagram is logged and dropped: it must not stop this node. */
export function listenToPeers(
  { id, transport, logger }: MemberLogOptions,
  driver: RaftDriver,
  proposals: Proposals,
): void {
  transport.receive((from, bytes) => {
    try {
      const datagram = decodeDatagram(bytes)
      if (datagram.kind === 'raft') driver.receive(decodeMessage(datagram.message, from, id))
      else proposals.receive(from, datagram)
    } catch (error) {
      logger.warn('a datagram is dropped', { from, error: (error as Error).message })
    }
  })
  transport.onLost?.((peer) => driver.disconnected(peer))
  transport.onReachable?.((node) => driver.reachable(node))
}
