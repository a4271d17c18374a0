/** The background process of a login. See DESIGN.md. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, watch } from 'node:fs'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { createServer, type TLSSocket } from 'node:tls'
import { apiPorts } from '../../feature/network/connect/index.ts'
import { siteServerName } from '../remote/login-entry.ts'
import { DashboardGate } from './dashboard-gate.ts'
import { controlServerName, readIdentity } from './stored-login.ts'
import { type ControlResponse, controlRequests } from './tunnel-client.ts'
import { forward, type Upstream } from './upstream.ts'

export interface TunnelOptions {
  /** The stored profile. */
  file: string
  port: number
  idleMs: number
  openUpstream(): Promise<Upstream>
}

/** Further connections are closed. */
const maxConnections = 512
/** kubectl runs its plugin several times before it gives up, and must not wait for an absent cluster each time. */
const failureMemoryMs = 5000

/** Returns undefined if the port is taken. `ended` resolves when it has been idle, or its login was removed. */
export async function serveTunnel(options: TunnelOptions): Promise<{ ended: Promise<void> } | undefined> {
  const { file, port, idleMs } = options
  const identity = await readIdentity(file)
  const ownCertificate = new X509Certificate(identity.cert).raw
  const end = Promise.withResolvers<void>()
  const sockets = new Set<Socket>()
  let idle: ReturnType<typeof setTimeout> | undefined
  let current: { text: string; upstream: Promise<Upstream> } | undefined
  let failure: { error: string; untilMs: number } | undefined

  const restartIdleTimer = (): void => {
    clearTimeout(idle)
    idle = setTimeout(() => sockets.size === 0 && end.resolve(), idleMs).unref()
  }
  /** Only authenticated connections keep the process alive. */
  const hold = (socket: Socket): void => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket) && restartIdleTimer())
  }
  const disconnect = async (): Promise<void> => {
    const closing = current?.upstream
    current = undefined
    // A failure to open was reported to its client.
    await closing?.then((one) => one.close()).catch(() => {})
  }
  /** A renewal or another login replaces the profile, and a logout removes it. */
  const reload = (): string => {
    let text = ''
    try {
      text = readFileSync(file, 'utf8')
    } catch {
      end.resolve()
    }
    if (current && current.text !== text) void disconnect()
    return text
  }
  const upstream = (): Promise<Upstream> => {
    const text = reload()
    current ??= { text, upstream: options.openUpstream() }
    return current.upstream
  }
  const gate = new DashboardGate(upstream, hold)

  const respond = async (request: string): Promise<ControlResponse> => {
    if (failure && performance.now() < failure.untilMs) return { error: failure.error }
    try {
      await (await upstream()).ready()
      return request === controlRequests.dashboard ? { link: await gate.link() } : {}
    } catch (error) {
      failure = { error: (error as Error).message, untilMs: performance.now() + failureMemoryMs }
      // A refused session never tries again, but the user may be admitted later. Open connections are left alone.
      if (sockets.size <= 1) void disconnect()
      return { error: failure.error }
    }
  }
  const accept = async (socket: TLSSocket): Promise<void> => {
    if (!socket.authorized || !socket.getPeerCertificate().raw?.equals(ownCertificate)) return void socket.destroy()
    hold(socket)
    if (socket.servername === controlServerName) {
      const [request] = await once(socket, 'data')
      socket.end(JSON.stringify(await respond(String(request))))
    } else
      forward(socket, await (await upstream()).api(apiPorts[socket.servername === siteServerName ? 'site' : 'main']))
  }

  const settings = { ...identity, requestCert: true, rejectUnauthorized: true, handshakeTimeout: 10_000, noDelay: true }
  // The plugin reports why the cluster cannot be reached.
  const server = createServer(settings, (socket) => accept(socket.on('error', () => {})).catch(() => socket.destroy()))
  server.maxConnections = maxConnections
  try {
    await once(server.listen({ host: '127.0.0.1', port, exclusive: true }), 'listening')
  } catch (error) {
    // Windows reports a reserved port as EACCES.
    if (['EADDRINUSE', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
  const unwatch = watchDirectory(dirname(file), reload)
  restartIdleTimer()
  const ended = end.promise.then(() => {
    unwatch()
    server.close()
    gate.close()
    for (const socket of sockets) socket.destroy()
    return disconnect()
  })
  return { ended }
}

function watchDirectory(directory: string, changed: () => void): () => void {
  try {
    const watcher = watch(directory, changed).on('error', changed)
    return () => watcher.close()
  } catch {
    // The user has no inotify instance left. The next connection notices a change too.
    return () => {}
  }
}
