import { chmodSync, rmSync } from 'node:fs'
import { AdminRefusal, type AdminRegistry } from '../admin-rpc.ts'
import { rootUserName } from '../author/command-author.ts'
import { commandHeader, frames, maxRequestBytes, pathPrefix, sessionHeader } from './wire.ts'

const maxConcurrentRequests = 64

/**
 * Serves admin calls on a Unix socket that only its owner can open. The registry can grow in the meantime: `starting` returns
 * the names of the components that can still add handlers. `unknownReason` replaces the error for a call without a handler.
 */
export function serveAdmin(
  path: string,
  registry: AdminRegistry,
  starting: () => readonly string[] = () => [],
  unknownReason?: () => string | undefined,
): { stop(): Promise<void> } {
  rmSync(path, { force: true })
  let running = 0
  const server = Bun.serve({
    unix: path,
    maxRequestBodySize: maxRequestBytes,
    // A handler can take long, and the reader of a snapshot can have a slow disk. On a Unix socket, `server.timeout` does
    // not hold for a streamed response, and Bun's types lack this option.
    ...({ idleTimeout: 0 } as object),
    async fetch(request) {
      if (running >= maxConcurrentRequests) {
        return errorResponse(503, `${running} requests are in progress: try again later`)
      }
      running++
      try {
        return await respond(request, registry, starting(), unknownReason?.())
      } catch (error) {
        return errorResponse(error instanceof AdminRefusal ? 400 : 500, (error as Error).message)
      } finally {
        running--
      }
    },
  })
  chmodSync(path, 0o600)
  return {
    async stop() {
      await server.stop(true)
      rmSync(path, { force: true })
    },
  }
}

async function respond(
  request: Request,
  registry: AdminRegistry,
  starting: readonly string[],
  unknownReason?: string,
): Promise<Response> {
  const { pathname } = new URL(request.url)
  const handler = pathname.startsWith(pathPrefix) ? registry.get(pathname.slice(pathPrefix.length)) : undefined
  if (handler === undefined && starting.length > 0) {
    return errorResponse(503, `this node is still starting (${starting.join(', ')}): try again`)
  }
  if (handler === undefined && unknownReason !== undefined) return errorResponse(400, unknownReason)
  if (handler === undefined) {
    return errorResponse(404, `the running node does not know ${pathname}: it runs another release than this command`)
  }
  if (request.method !== 'POST') return errorResponse(405, `${pathname} takes POST`)
  let body: unknown
  try {
    body = await request.json()
  } catch {
    return errorResponse(400, 'the request is not JSON')
  }
  const result = handler.respond(body, request.signal, {
    user: rootUserName,
    command: request.headers.get(commandHeader) ?? handler.name,
    session: request.headers.get(sessionHeader) ?? crypto.randomUUID(),
  })
  if (Symbol.asyncIterator in result) return new Response(streamOf(frames(result)))
  return Response.json((await result) ?? null)
}

function streamOf(chunks: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]()
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await iterator.next()
      if (done) controller.close()
      else controller.enqueue(value)
    },
    async cancel() {
      await iterator.return?.()
    },
  })
}

function errorResponse(status: number, message: string): Response {
  return Response.json({ error: message }, { status })
}
