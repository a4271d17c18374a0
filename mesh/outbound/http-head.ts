import { once } from 'node:events'
import type { Socket } from 'node:net'

const maxHeadBytes = 64 * 1024

/** Reads the lines of an HTTP head, and leaves what follows in the socket. */
export async function readHead(socket: Socket, signal: AbortSignal): Promise<string[]> {
  let received = Buffer.alloc(0)
  while (received.length < maxHeadBytes && !socket.readableEnded) {
    const chunk = socket.read() as Buffer | null
    if (chunk === null) await once(socket, 'readable', { signal })
    else received = Buffer.concat([received, chunk])
    const end = received.indexOf('\r\n\r\n')
    if (end < 0) continue
    if (received.length > end + 4) socket.unshift(received.subarray(end + 4))
    return received.toString('latin1', 0, end).split('\r\n')
  }
  throw Object.assign(new Error('expected an HTTP head'), { code: 'EPROTO' })
}
