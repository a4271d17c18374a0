import { expect, test } from 'bun:test'
import { runHook } from './lifecycle-hook.ts'

test('a hook by HTTP has done its work whatever the answer, and fails when there is none', async () => {
  const asked: string[] = []
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch(request) {
      asked.push(new URL(request.url).pathname)
      return new Response('no', { status: Number(asked.at(-1)!.slice(1)) })
    },
  })
  const port = server.port!
  const place = { containerId: 'c', podIP: '127.0.0.1', timeoutMs: 60_000 }
  const run = (path: string) => runHook({} as never, {}, { name: 'c' }, { httpGet: { path, port } }, place)
  await run('/404')
  await run('/503')
  expect(asked).toEqual(['/404', '/503'])
  await server.stop(true)
  await expect(run('/200')).rejects.toThrow()
})
