import { expect, test } from 'bun:test'
import { readRelease } from './source.ts'

const serve = (fetch: (path: string) => Response) =>
  Bun.serve({ hostname: '127.0.0.1', port: 0, fetch: ({ url }) => fetch(new URL(url).pathname) })

test('the error for a wrong URL says which URL is expected', async () => {
  await using web = serve(() => new Response('', { status: 404 }))
  await expect(readRelease(`${web.url}releases/tag/v1.0.0`)).rejects.toThrow('releases/download/TAG')
})

test('the error names the host that refused a redirected request', async () => {
  await using storage = serve(() => new Response('', { status: 403 }))
  await using web = serve(() => Response.redirect(storage.url.href))
  await expect(readRelease(web.url.href)).rejects.toThrow(`HTTP status 403 from ${storage.url.host}`)
})

test('a passing failure does not leave the nodes with a URL that moves to later releases', async () => {
  let requests = 0
  await using web = serve((path) => {
    if (++requests === 1) return new Response('', { status: 502 })
    return path.startsWith('/latest/') ? Response.redirect(path.replace('latest', 'v1')) : new Response('')
  })
  await expect(readRelease(`${web.url}latest`)).rejects.toThrow('HTTP status 502')
  expect((await readRelease(`${web.url}latest/`)).url).toBe(`${web.url}v1/`)
})
