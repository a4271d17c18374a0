import type { Index, NodeId } from '../raft/entry.ts'
import { Readmission } from '../raft/readmission.ts'
import { decodeMessage, encodeMessage } from './codec/message-codec.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { decodeDatagram, encodeDatagram } from './proposal/datagram.ts'

interface ReadmissionOptions extends Pick<MemberLogOptions, 'id' | 'transport' | 'random' | 'logger'> {
  signal?: AbortSignal
  /** Called once when no leader has answered after `retryMs`. */
  isLate(): void
}

/** What a node without a Raft log has to fetch before it starts one, and who has it for certain. */
export interface Readmitted {
  index: Index
  leader: NodeId | null
}

const retryMs = 2000

/** Runs `Readmission` over the transport. Waits for as long as there is no quorum; rejects with the signal's reason. */
export async function awaitReadmission(options: ReadmissionOptions): Promise<Readmitted> {
  const { id, transport, random, logger, signal, isLate } = options
  signal?.throwIfAborted()
  const readmission = new Readmission(id, random)
  const { promise, resolve, reject } = Promise.withResolvers<Readmitted>()
  const advance = (): void => {
    const { index, leader } = readmission
    if (index !== undefined) resolve({ index, leader })
    const request = readmission.takeRequest()
    if (request === undefined) return
    const datagram =
      request.type === 'barrier'
        ? encodeDatagram({ kind: 'proposal', number: request.nonce, payload: new Uint8Array() })
        : encodeDatagram({ kind: 'raft', message: encodeMessage(request) })
    transport.send(request.to, datagram)
  }
  transport.receive((from, bytes) => {
    try {
      const datagram = decodeDatagram(bytes)
      if (datagram.kind === 'raft') readmission.step(decodeMessage(datagram.message, from, id))
      if (datagram.kind === 'outcome' && datagram.outcome === 'committed') readmission.barrierCommitted(datagram.number)
      advance()
    } catch (error) {
      logger.warn('a datagram is dropped', { from, error: (error as Error).message })
    }
  })
  const late = setTimeout(isLate, retryMs)
  const retrying = setInterval(() => {
    readmission.retry()
    advance()
  }, retryMs)
  const abort = (): void => reject(signal?.reason)
  signal?.addEventListener('abort', abort)
  try {
    return await promise
  } finally {
    clearTimeout(late)
    clearInterval(retrying)
    signal?.removeEventListener('abort', abort)
    transport.receive(() => {})
  }
}
