import { afterAll, expect, test } from 'bun:test'
import { once } from 'node:events'
import { connect } from 'node:net'
import { upstreamProxy } from '../../../../mesh/outbound/proxy.ts'
import type { BulkPolicy, BulkTransfers } from '../../../framework/bulk/bulk-transfers.ts'
import { PacingProxy } from './pacing-proxy.ts'

const filler = 'x'.repeat(1e6)
const server = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  fetch: async (request) =>
    new Response(`${await request.text()} ${request.headers.get('proxy-authorization')}${filler}`),
})
const proxies: PacingProxy[] = []

afterAll(async () => {
  for (const proxy of proxies) proxy.close()
  await server.stop(true)
})

async function open(environment = {}, rate = Number.POSITIVE_INFINITY): Promise<{ url: string; pacedBytes: number }> {
  const opened = { url: '', pacedBytes: 0 }
  const policy: Partial<BulkPolicy> = {
    isRemoteHost: async () => true,
    downloadRate: () => rate,
    async *paced(_, chunk) {
      opened.pacedBytes += chunk.length
      yield chunk
    },
  }
  const proxy = new PacingProxy({ policy } as BulkTransfers, environment)
  proxies.push(await proxy.listen())
  return Object.assign(opened, { url: proxy.url })
}

const post = (proxy: string, ...flags: string[]) =>
  Bun.spawn(['curl', '-s', '--noproxy', '', '-x', proxy, '-d', 'body', ...flags, server.url.href]).stdout.text()

test.each(['--proxytunnel', '--no-proxytunnel'])(
  "responses are paced, also behind the administrator's proxy (%s)",
  async (flag) => {
    const upstream = await open()
    const proxy = await open({ HTTP_PROXY: upstream.url, https_proxy: upstream.url })
    expect((await post(proxy.url, flag)).replace(filler, '.')).toBe('body null.')
    for (const { pacedBytes } of [proxy, upstream]) expect(pacedBytes).toBeGreaterThan(filler.length)
  },
)

test("a rate limits the kernel's receive buffer", async () => {
  const { port, username, password } = new URL((await open({}, 5e6)).url)
  const client = connect(Number(port), '127.0.0.1')
  client.write(
    `CONNECT ${server.url.host} HTTP/1.1\r\nProxy-Authorization: Basic ${btoa(`${username}:${password}`)}\r\n\r\n`,
  )
  await once(client, 'data')
  client.write('GET / HTTP/1.1\r\nHost: registry\r\n\r\n')
  while (client.bytesRead < filler.length) await once(client, 'data')
  const sockets = await Bun.spawn(['ss', '-tmn', 'state', 'established', 'dst', server.url.host]).stdout.text()
  client.destroy()
  // Twice the bytes of 20 ms and the round trip.
  expect(Number(/rb(\d+)/.exec(sockets)?.[1])).toBeWithin(200e3, 700e3)
})

test('the password is required', async () => {
  expect(await post(new URL((await open()).url).origin, '-i')).toStartWith('HTTP/1.1 407')
})

test.each([
  ['example.com', 'r.example.com', false],
  ['example.com', 'badexample.com', true],
  ['.example.com', 'example.com', true],
  ['a, *.example.com', 'r.example.com', false],
  ['example.com:5000', 'example.com', true],
  ['example.com:5000', 'example.com:5000', false],
  ['10.0.0.0/8', '10.1.2.3', false],
  ['10.0.0.0/99', '10.1.2.3', true],
  ['fd00::/8', '[fd00::1]', false],
  ['*', 'example.com', false],
])('with NO_PROXY=%s, %s uses the proxy: %p', (NO_PROXY, host, isProxied) => {
  expect(upstreamProxy(new URL(`https://${host}`), { HTTPS_PROXY: 'proxy:3128', NO_PROXY }) !== undefined).toBe(
    isProxied,
  )
})
