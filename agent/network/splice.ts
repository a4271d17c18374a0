/** What sockets and the streams of streamx have in common. */
export interface ByteStream {
  on(event: 'data', listener: (bytes: unknown) => void): unknown
  on(event: 'end' | 'drain' | 'close' | 'error', listener: () => void): unknown
  write(bytes: Uint8Array): boolean
  end(nothing?: never): unknown
  readonly destroyed: boolean
  readonly readableEnded?: boolean
  pause(): unknown
  resume(): unknown
  destroy(): unknown
}

/** Of clients and pods: one that has vanished is noticed. */
export const socketSettings = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 }

/** Who goes on sending to one that is gone has so long to read its last words. */
const lingerMs = 10_000

/** Passes bytes both ways, each as fast as they are taken. A direction ends by itself; a stream that breaks takes the other along. */
export function splice(one: ByteStream, other: ByteStream): void {
  pass(one, other)
  pass(other, one)
}

function pass(from: ByteStream, to: ByteStream): void {
  let hasEnded = false
  let linger: ReturnType<typeof setTimeout> | undefined
  const hangUp = () => (linger ??= setTimeout(() => from.destroy(), lingerMs))
  from.on('data', (bytes) => (to.destroyed ? hangUp() : to.write(bytes as Uint8Array) || from.pause()))
  to.on('drain', () => from.resume())
  const end = () => {
    hasEnded = true
    to.end()
  }
  // A client may have said all while its way was looked for.
  if (from.readableEnded) end()
  else from.on('end', end)
  // 'close' follows.
  from.on('error', () => {})
  from.on('close', () => {
    clearTimeout(linger)
    if (!hasEnded) return void to.destroy()
    // It has said all, and that must arrive: a reset would overtake it. What the other still sends, nobody hears.
    to.resume()
  })
  from.resume()
}
