import { isRoutine, type Message } from '../raft/message.ts'
import { decodeMessage, encodeMessage } from './codec/message-codec.ts'
import type { RaftDriver } from './driver/raft-driver.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { decodeDatagram, encodeDatagram } from './proposal/datagram.ts'
import type { Proposals } from './proposal/proposals.ts'
import type { Transport } from './transport.ts'

type Append = Extract<Message, { type: 'append' }>

/** The receiver is not part of the encoding. */
const isSameAppend = (a: Append, b: Append): boolean =>
  a.term === b.term &&
  a.commit === b.commit &&
  a.entries.length === b.entries.length &&
  a.entries.every((entry, at) => entry === b.entries[at])

/** Followers that keep up get the same entries in the same turn. They share one datagram, so it is also compressed only once. */
export function raftSender(transport: Transport): (message: Message) => void {
  let last: { append: Append; datagram: Uint8Array } | undefined
  const encode = (message: Message): Uint8Array => encodeDatagram({ kind: 'raft', message: encodeMessage(message) })
  function shared(append: Append): Uint8Array {
    if (!last) queueMicrotask(() => (last = undefined))
    if (!last || !isSameAppend(last.append, append)) last = { append, datagram: encode(append) }
    return last.datagram
  }
  return (message) => {
    const hasEntries = message.type === 'append' && message.entries.length > 0
    transport.send(message.to, hasEntries ? shared(message) : encode(message), isRoutine(message))
  }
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
