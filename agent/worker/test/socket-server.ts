import { createServer, type Http2Session } from 'node:http2'
import type { ConnectRouter } from '@connectrpc/connect'
import { connectNodeAdapter } from '@connectrpc/connect-node'

/** Serves gRPC at a unix socket, as a plugin does. Gives what ends it and removes the socket. */
export async function serveSocket(path: string, routes: (router: ConnectRouter) => void): Promise<() => Promise<void>> {
  const sessions: Http2Session[] = []
  const server = createServer(connectNodeAdapter({ routes })).on('session', (session) => sessions.push(session))
  await new Promise<void>((resolve) => server.listen(path, resolve))
  return async () => {
    for (const session of sessions) session.destroy()
    await new Promise((resolve) => server.close(resolve))
  }
}
