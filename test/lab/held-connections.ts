/**
 * A client without timeouts, as a process of its own in any network namespace. Its argument is a JSON list of `Target`s.
 * It keeps two connections to each target's pod: one sends five times a second, and one is idle. After opening them, and
 * after each line of its input, it waits for an echo on every connection, and prints the closed ones as a JSON list.
 */
import { connect, type Socket } from 'node:net'

export interface Target {
  name: string
  host: string
  port: number
  /** The node whose pod must have the connection. Others are tried until it does. */
  node: string
}

const upgrade = 'GET / HTTP/1.1\r\nHost: echo\r\nUpgrade: echo\r\nConnection: Upgrade\r\n\r\n'

/** Resolves with true when the socket has received this text, or with false when it is closed. */
function receives(socket: Socket, pattern: RegExp, seen = (_: string): void => {}): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false)
  const { promise, resolve } = Promise.withResolvers<boolean>()
  let text = ''
  const closed = (): void => resolve(false)
  const read = (bytes: Buffer): void => {
    text += bytes
    seen(text)
    if (pattern.test(text)) resolve(true)
  }
  socket.on('data', read).on('close', closed)
  return promise.finally(() => socket.off('data', read).off('close', closed))
}

async function open({ host, port, node }: Target): Promise<Socket> {
  for (;;) {
    // An error also closes the socket, which is what gets reported.
    const socket = connect({ host, port, timeout: 3000 }).on('error', () => {})
    socket.on('timeout', () => socket.destroy()).write(upgrade)
    let answer = ''
    await receives(socket, /@\w+\n| [45]\d\d /, (text) => {
      answer = text
    })
    if (answer.endsWith(`@${node}\n`)) return socket.setTimeout(0).resume()
    socket.destroy()
    if (!answer.includes('@')) await Bun.sleep(200)
  }
}

const held = await Promise.all(
  (JSON.parse(process.argv[2]!) as Target[]).flatMap((target) =>
    ['sending', 'idle'].map(async (kind) => ({ name: `${target.name} (${kind})`, kind, socket: await open(target) })),
  ),
)
setInterval(() => {
  for (const { kind, socket } of held) if (kind === 'sending' && !socket.destroyed) socket.write('.')
}, 200)

async function report(): Promise<void> {
  const waiting = new Set(held)
  const names = (): string => [...waiting].map(({ name }) => name).join(', ')
  const timer = setInterval(() => console.error(`no echo yet from ${names()}`), 20_000)
  const closed = await Promise.all(
    held.map(async (one) => {
      const echoes = receives(one.socket, /!/)
      one.socket.write('!')
      return (await echoes.finally(() => waiting.delete(one))) ? [] : [one.name]
    }),
  )
  clearInterval(timer)
  console.log(JSON.stringify(closed.flat()))
}

await report()
for await (const _ of console) await report()
process.exit(0)
