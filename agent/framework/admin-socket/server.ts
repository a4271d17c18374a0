import { chmodSync, rmSync } from 'node:fs'
import { ApiError } from '../../../api/object/api-error.ts'
import { type AdminNode, authorOf, prepareCall } from '../admin-api/dispatch.ts'
import { bodyOf, callsPath, decodeRequest, maxRequestBytes, type Part, responseOf } from '../admin-api/wire.ts'
import { AdminRefusal, type AdminRegistry } from '../admin-rpc.ts'
import { rootUserName } from '../author/command-author.ts'
import { frames, pathPrefix } from './wire.ts'

const maxConcurrentRequests = 64

/** Serves admin calls on a Unix socket that only its owner can open. It needs no quorum. The registry can grow in the meantime. */
export function serveAdmin(
  path: string,
  registry: AdminRegistry,
  node: Omit<AdminNode, 'registry'> = {},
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
        return await respond(request, { ...node, registry })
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

async function respond(request: Request, self: AdminNode): Promise<Response> {
  const { pathname, searchParams } = new URL(request.url)
  const prefix = [pathPrefix, callsPath].find((each) => pathname.startsWith(each)) ?? ''
  const name = pathname.slice(prefix.length)
  const fields = decodeRequest(await request.bytes())
  const call = prepareCall(self, { name, fields, node: searchParams.get('node') ?? undefined })
  if (call.refusal instanceof ApiError) return errorResponse(call.refusal.code, call.refusal.message)
  if (request.method !== 'POST') return errorResponse(405, `${pathname} takes POST`)
  if (call.refusal) throw call.refusal
  const { headers, signal } = request
  const parts = call.run(
    authorOf(rootUserName, name, headers),
    signal,
    call.isRead ? undefined : self.auditRoot?.(call),
  )
  if (prefix === callsPath) return responseOf(parts, signal)
  if (call.kind !== 'json') return new Response(bodyOf(frames(bytesOf(parts)), signal))
  return Response.json((await Array.fromAsync(parts)).find((part) => 'result' in part)?.result)
}

async function* bytesOf(parts: AsyncIterable<Part>): AsyncGenerator<Uint8Array> {
  for await (const part of parts) {
    if ('bytes' in part) yield part.bytes
    else if ('item' in part) yield Buffer.from(`${JSON.stringify(part.item)}\n`)
  }
}

function errorResponse(status: number, message: string): Response {
  return Response.json({ error: message }, { status })
}
