import type { Socket } from 'node:net'
import { type ByteStream, resetByPod } from '../../../api/server/pod/pod-streams.ts'
import { StopSignal } from '../../../mesh/concurrency/stop-signal.ts'

/** What was read and waits to be taken, at most: with more the socket is read no further. */
const maxUnreadBytes = 64 * 1024

/**
 * Wraps a socket as two streams. A half-close ends the matching stream, and a broken connection errors the stream after
 * the data already received. `abort` resets the connection; `cancel` closes it.
 */
export function socketStream(socket: Socket): ByteStream {
  socket.on('error', () => {})
  const closing = new StopSignal()
  socket.on('close', () => closing.trigger())
  const writable = new WritableStream<Uint8Array>({
    async write(chunk) {
      const written = new Promise<void>((resolve, reject) => {
        socket.write(chunk, (error) => (error ? reject(error) : resolve()))
      })
      if (!(await closing.race(written))) throw new Error(resetByPod)
    },
    close() {
      socket.end()
    },
    abort() {
      socket.resetAndDestroy()
    },
  })
  return { readable: readableOf(socket), writable }
}

function readableOf(socket: Socket): ReadableStream<Uint8Array> {
  const unread: Buffer[] = []
  let unreadBytes = 0
  let end: 'none' | 'ended' | 'broken' = 'none'
  let wanted: ((controller: 'chunk' | 'over') => void) | undefined
  const tell = () => {
    if (unread.length > 0) wanted?.('chunk')
    else if (end !== 'none') wanted?.('over')
  }
  socket.on('data', (chunk: Buffer) => {
    unread.push(chunk)
    unreadBytes += chunk.length
    if (unreadBytes > maxUnreadBytes) socket.pause()
    tell()
  })
  const over = (how: 'ended' | 'broken') => {
    if (end === 'none') end = how
    tell()
  }
  socket.on('end', () => over('ended'))
  socket.on('close', () => over('broken'))
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const told = new Promise<'chunk' | 'over'>((resolve) => {
          wanted = resolve
        })
        tell()
        if ((await told) === 'chunk') {
          const chunk = unread.shift()!
          unreadBytes -= chunk.length
          if (unreadBytes <= maxUnreadBytes) socket.resume()
          controller.enqueue(chunk)
        } else if (end === 'ended') controller.close()
        else controller.error(new Error(resetByPod))
      },
      cancel() {
        wanted?.('over')
        socket.destroy()
      },
    },
    { highWaterMark: 0 },
  )
}
