/** HAProxy cannot write files from its chroot, so it sends the access log to the agent. */
import { chmodSync, rmSync } from 'node:fs'
import { appendFile, rename, stat } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { type Lines, section, word } from './syntax.ts'

const maxLineBytes = 8192

/** While the agent is down or slow, lines wait in this buffer. When it is full, lines are lost and requests go on. */
export const logBuffer = section('ring access', [
  'format raw',
  `maxlen ${maxLineBytes}`,
  'size 1048576',
  'timeout connect 5s',
  'timeout server 1h',
  'server agent unix@/log.sock',
])

/** The query and all headers but Host are left out, because they often contain credentials. */
const line = (status: string) =>
  '{"time":"%[date,utime(%Y-%m-%dT%H:%M:%SZ)]","client":"%[src]","host":"%[var(txn.host),bytes(0,253),json(utf8s)]",' +
  `"method":"%[capture.req.method,bytes(0,32),json(utf8s)]","path":"%[var(txn.logged),json(utf8s)]","status":${status},"bytes":%B,` +
  '"durationMs":%Ta,"backend":"%b","endpoint":"%s","termination":"%ts"}'

/** For a frontend. A backend can override `isOn` for its own requests. */
export const logRules = (isOn: boolean): Lines => [
  `log ring@access len ${maxLineBytes} format raw local0`,
  // HAProxy forgets the status of its own response if that ends a connection attempt to a pod.
  'http-after-response set-var(txn.sent) status',
  `log-format ${word(line('%[var(txn.sent,-1)]'))}`,
  // For failed handshakes and malformed requests, which reach no rule.
  `error-log-format ${word(line('%ST'))}`,
  'option dontlognull',
  'http-request set-var(txn.logged) path,bytes(0,1024)',
  !isOn && 'http-request set-log-level silent',
]

/** Appends what arrives at the socket to a file. A full file replaces `PATH.1`. */
export function serveAccessLog(
  unix: string,
  path: string,
  log: Logger,
  maxBytes = 16 * 1024 * 1024,
): { stop(): Promise<void> } {
  const sockets = new Set<Socket>()
  let writing = Promise.resolve()
  let hasFailed = false
  const write = async (lines: string) => {
    try {
      await appendFile(path, lines, { mode: 0o600 })
      if ((await stat(path)).size >= maxBytes) await rename(path, `${path}.1`)
      hasFailed = false
    } catch (error) {
      if (!hasFailed) log.warn('the access log was not written', { error: String(error) })
      hasFailed = true
    }
  }
  const receive = async (socket: Socket) => {
    let rest = ''
    for await (const chunk of socket) {
      const text = rest + chunk
      const end = text.lastIndexOf('\n') + 1
      rest = text.slice(end, end + maxLineBytes)
      writing = writing.then(() => write(text.slice(0, end)))
      await writing
    }
  }
  rmSync(unix, { force: true })
  const server = createServer((socket) => {
    sockets.add(socket)
    // HAProxy reconnects after an error.
    void receive(socket)
      .catch(() => {})
      .finally(() => sockets.delete(socket))
  })
  server.on('error', ({ message }) => log.warn('the access log was not opened', { error: message }))
  server.listen(unix, () => chmodSync(unix, 0o666))
  return {
    stop() {
      server.close()
      for (const socket of sockets) socket.destroy()
      return writing
    },
  }
}
