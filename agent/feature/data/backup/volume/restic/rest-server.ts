import { chmodSync, rmSync } from 'node:fs'
import { maxFileBytes, type RepositoryFiles } from './files.ts'

/**
 * Serves a repository to one restic process, by version 2 of restic's REST protocol on a Unix socket. Returns the
 * function that stops serving and removes the locks that a killed restic has left.
 * @param failed gets errors of the files, which restic itself would retry for 15 minutes and report without the reason
 */
export function serveRest(socket: string, files: RepositoryFiles, failed: (error: Error) => void): () => Promise<void> {
  const locks = new Set<string>()
  rmSync(socket, { force: true })
  const server = Bun.serve({
    unix: socket,
    maxRequestBodySize: maxFileBytes,
    // A rate-limited upload takes minutes. Bun's types lack this option for Unix sockets.
    ...({ idleTimeout: 0 } as object),
    async fetch(request) {
      const file = new URL(request.url, 'http://restic').pathname.slice(1)
      try {
        if (request.method === 'POST' && file.startsWith('locks/')) locks.add(file)
        const response = await respond(request, file, files)
        if (request.method === 'DELETE') locks.delete(file)
        return response
      } catch (error) {
        failed(error as Error)
        return new Response(null, { status: 500 })
      }
    },
  })
  chmodSync(socket, 0o600)
  return async () => {
    void server.stop(true)
    rmSync(socket, { force: true })
    // A lock that remains becomes stale, and a later run removes it.
    await Promise.allSettled([...locks].map((lock) => files.remove(lock)))
  }
}

async function respond(request: Request, file: string, files: RepositoryFiles): Promise<Response> {
  const { method, headers } = request
  if (method === 'POST' || method === 'DELETE') {
    if (method === 'DELETE') await files.remove(file)
    // A POST without a name asks for the repository's folders, which the first write creates.
    else if (file !== '') await files.write(file, new Uint8Array(await request.arrayBuffer()))
    return new Response()
  }
  if (file.endsWith('/')) {
    const listed = (await files.list(file.slice(0, -1))).map(({ name, sizeBytes }) => ({ name, size: sizeBytes }))
    return new Response(JSON.stringify(listed), { headers: { 'content-type': 'application/vnd.x.restic.rest.v2' } })
  }
  const size = await files.sizeOf(file)
  if (size === undefined) return new Response(null, { status: 404 })
  if (method === 'HEAD') return new Response(null, { headers: { 'content-length': String(size) } })
  const [, first = 0, last] = /^bytes=(\d+)-(\d*)$/.exec(headers.get('range') ?? '') ?? []
  const range = { start: Number(first), end: last ? Number(last) + 1 : size }
  if (range.start >= range.end || range.end > size) return new Response(null, { status: 416 })
  return new Response(await files.read(file, range), { status: range.end - range.start < size ? 206 : 200 })
}
