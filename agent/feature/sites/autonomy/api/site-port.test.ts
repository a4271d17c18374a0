import { expect, test } from 'bun:test'
import { SitePort } from './site-port.ts'

const serverOf = (text: string) => ({
  listen({ host, port }: { host: string; port: number }) {
    const server = Bun.serve({ hostname: host, port, reusePort: false, fetch: () => new Response(text) })
    return () => void server.stop(true)
  },
})

test('a taken port is reported, used once it is free, and handed from server to server', async () => {
  const other = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
  const url = `http://127.0.0.1:${other.port}`
  const port = new SitePort(['127.0.0.1', '127.0.0.1'], other.port)
  const get = () =>
    fetch(url, { keepalive: false }).then(
      (response) => response.text(),
      () => 'closed',
    )
  const main = serverOf('main')
  port.serve(main)
  expect(port.failedHosts).toEqual(['127.0.0.1'])
  other.stop(true)
  for (const [server, text] of [
    [main, 'main'],
    [serverOf('branch'), 'branch'],
    [undefined, 'closed'],
  ] as const) {
    port.serve(server)
    expect([await get(), port.failedHosts]).toEqual([text, []])
  }
})
