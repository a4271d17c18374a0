import { afterAll, describe, expect, test } from 'bun:test'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import type { Container, HTTPGetAction, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { selfSigned } from '../../../test/fixtures/self-signed.ts'
import { runHook } from '../pod/lifecycle-hook.ts'
import { httpGet } from './http-get.ts'

const container: Container = { name: 'main', ports: [] }
const asking = { podIP: '127.0.0.1', purpose: 'probe', timeoutMs: 60_000 } as const
const ends: (() => unknown)[] = []
afterAll(() => {
  for (const end of ends) end()
})

/** A server that answers each connection with this text; what it was asked is kept. */
function answering(text: string | ((request: string) => string)) {
  const asked: string[] = []
  const listener = Bun.listen({
    hostname: '127.0.0.1',
    port: 0,
    socket: {
      data(socket, data) {
        const request = data.toString('latin1')
        asked.push(request)
        socket.end(typeof text === 'string' ? text : text(request))
      },
    },
  })
  ends.push(() => listener.stop(true))
  return { port: listener.port, asked }
}

const redirect = (location: string) => `HTTP/1.1 302 Found\r\nLocation: ${location}\r\nContent-Length: 0\r\n\r\n`

describe('an httpGet', () => {
  test('sends the address for an empty Host header, and skips empty lines before the response', async () => {
    const { port, asked } = answering('\r\nHTTP/1.1 200 OK\r\n\r\n')
    const httpHeaders = ['', 'second'].map((value) => ({ name: 'Host', value }))
    expect((await httpGet({ port, httpHeaders }, container, asking)).status).toBe(200)
    expect(asked[0]!.split('\r\n').filter((line) => line.startsWith('Host'))).toEqual([`Host: 127.0.0.1:${port}`])
  })

  test("tells the beginning of what a redirect says, unless it is another host's", async () => {
    const { port } = answering(`HTTP/1.1 302 Found\r\nLocation: http://localhost/\r\n\r\n${'a'.repeat(5000)}`)
    expect((await httpGet({ port }, container, asking)).body).toBe('a'.repeat(1024))
    expect((await httpGet({ port, host: '127.0.0.1' }, container, asking)).body).toBeUndefined()
  })

  test('goes straight to the pod, whatever proxy the agent has for its pulls', async () => {
    const proxy = answering('HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n')
    const pod = answering('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n')
    const script = `
      import { httpGet } from ${JSON.stringify(`${import.meta.dir}/http-get.ts`)}
      const direct = await httpGet({ port: ${pod.port} }, { name: 'main' }, ${JSON.stringify(asking)})
      const byProxy = await fetch('http://127.0.0.1:${pod.port}/')
      console.log(direct.status, byProxy.status)`
    const env = { ...process.env, HTTP_PROXY: `http://127.0.0.1:${proxy.port}`, NO_PROXY: '', no_proxy: '' }
    const child = Bun.spawn([process.execPath, '-e', script], { env, stdout: 'pipe', stderr: 'inherit' })
    expect(await child.stdout.text()).toBe('200 502\n')
  })

  test('sends what it is told to, and takes what small servers write', async () => {
    const server = answering('HTTP/1.0 200 OK\n\nhello')
    const httpHeaders = [
      { name: 'Host', value: 'shop.example' },
      { name: 'X-Twice', value: 'a' },
      { name: 'X-Twice', value: 'b' },
      { name: 'Accept', value: '' },
    ]
    expect((await httpGet({ port: server.port, path: 'health?deep=1', httpHeaders }, container, asking)).status).toBe(
      200,
    )
    const lines = server.asked[0]!.trim().toLowerCase().split('\r\n').sort()
    expect(lines).toEqual([
      'connection: close',
      'get /health?deep=1 http/1.1',
      'host: shop.example',
      'user-agent: kube-probe/1.37',
      'x-twice: a',
      'x-twice: b',
    ])
  })

  test('follows redirects on the host that it asked first, and no others', async () => {
    const elsewhere = answering('HTTP/1.1 500 No\r\n\r\n')
    const target = answering('HTTP/1.1 204 No Content\r\n\r\n')
    const server = answering((request) => {
      if (request.startsWith('GET /away')) return redirect(`http://localhost:${elsewhere.port}/`)
      if (request.startsWith('GET /here')) return redirect(`http://127.0.0.1:${target.port}/`)
      return redirect(request.startsWith('GET /first') ? 'here' : '/round')
    })
    const get = (path: string) => httpGet({ port: server.port, path }, container, asking)
    expect(await get('/away')).toEqual({ status: 302, isRedirect: true, body: '' })
    expect(elsewhere.asked).toEqual([])
    expect(await get('/first')).toEqual({ status: 204, isRedirect: false })
    expect(await get('/round').catch((error: Error) => error.message)).toEndWith('/round": stopped after 10 redirects')
  })

  /** Sends the parts one by one, and never closes the connection. */
  async function getParts(parts: string[]): Promise<unknown> {
    const closed = Promise.withResolvers<void>()
    const open = async (socket: Bun.Socket) => {
      for (const part of parts) {
        for (let rest = Buffer.from(part); rest.length > 0 && socket.readyState > 0; await Bun.sleep(1))
          rest = rest.subarray(Math.max(0, socket.write(rest)))
      }
    }
    const socket = { open, data() {}, close: () => closed.resolve() }
    const listener = Bun.listen({ hostname: '127.0.0.1', port: 0, socket })
    ends.push(() => listener.stop(true))
    const result = await httpGet({ port: listener.port }, container, asking).catch(({ message }) => message)
    await closed.promise
    return result
  }

  const away = 'HTTP/1.1 302 Found\r\nlocation: http://localhost/\r\n'
  test.each([
    ['a head in single bytes', [...'HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n'], { status: 503 }],
    ['no reason phrase', ['HTTP/1.1 204\r\n\r\n'], { status: 204 }],
    ['early hints', ['HTTP/1.1 103 Hints\r\nLink: a\r\n\r\n', 'HTTP/1.1 204 OK\r\n\r\n'], { status: 204 }],
    ['a large body', [`HTTP/1.1 200 OK\r\n\r\n${'a'.repeat(100_000)}`], { status: 200 }],
    ['a body of a given length', [`${away}Content-Length: 3\r\n\r\n`, 'é', 'a'], { body: 'éa' }],
    ['chunks', [`${away}Transfer-Encoding: chunked\r\n\r\n2\r\na`, 'b\r\n1;x\r\nc\r\n0\r\n', '\r\n'], { body: 'abc' }],
  ])('reads a response with %s, and closes the connection', async (_, parts, expected) => {
    expect(await getParts(parts)).toMatchObject(expected)
  })

  test('refuses another protocol, an endless head, a head that is cut off, and line breaks in a header', async () => {
    expect(await getParts(['SSH-2.0-OpenSSH\r\n'])).toEndWith('malformed HTTP response')
    expect(await getParts([`HTTP/1.1 200 OK\r\n${'A: b\r\n'.repeat(50_000)}`])).toEndWith('exceed 262144 bytes')
    const { port } = answering('HTTP/1.1 200 OK\r\nA: b')
    const failureOf = (action: HTTPGetAction) => httpGet(action, container, asking).catch(({ message }) => message)
    expect(await failureOf({ port })).toEndWith('EOF')
    expect(await failureOf({ port, httpHeaders: [{ name: 'A', value: 'b\r\nC: d' }] })).toContain('invalid header')
  })

  test('reaches a pod at an IPv6 address', async () => {
    const fetch = ({ headers }: Request) =>
      new Response('', { status: headers.get('host')!.startsWith('[::1]:') ? 200 : 400 })
    const server = Bun.serve({ hostname: '::1', port: 0, fetch })
    ends.push(() => server.stop(true))
    expect((await httpGet({ port: server.port! }, container, { ...asking, podIP: '::1' })).status).toBe(200)
  })

  test('says in time that nothing comes', async () => {
    const silent = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
    ends.push(() => silent.stop(true))
    const failure = httpGet({ port: silent.port }, container, { ...asking, timeoutMs: 50 })
    expect(await failure.catch((error: Error) => error.message)).toBe(
      `Get "http://127.0.0.1:${silent.port}/": context deadline exceeded`,
    )
  })
})

describe.each(['HTTP', 'HTTPS'] as const)('the body of a response over %s', (scheme) => {
  /** Responds with a head, and leaves the rest of the response to `finish`. */
  async function get(head: string, finish: (socket: Socket) => void, timeoutMs = 60_000) {
    const respond = (socket: Socket) => {
      socket.on('error', () => {})
      socket.once('data', () => socket.write(`HTTP/1.1 200 OK\r\n${head}\r\n\r\n`, () => finish(socket)))
    }
    const server = scheme === 'HTTP' ? createServer(respond) : createTlsServer(await selfSigned(), respond)
    ends.push(() => server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return httpGet({ port: (server.address() as AddressInfo).port, scheme }, container, { ...asking, timeoutMs })
  }
  const complete = { status: 200, isRedirect: false }

  test('is read to its end, after large headers', async () => {
    let isSent = false
    const response = await get(`Set-Cookie: ${'a'.repeat(20_000)}\r\nTransfer-Encoding: chunked`, (socket) => {
      socket.write('2\r\nok\r\n')
      setTimeout(() => {
        isSent = true
        socket.write('0\r\n\r\n')
      }, 50)
    })
    expect([response, isSent]).toEqual([complete, true])
  })

  test('is complete after 10 KiB, or when the server closes a response without a length', async () => {
    expect(await get('Content-Length: 99999', (socket) => socket.write('a'.repeat(10_240)))).toEqual(complete)
    expect(await get('Connection: close', (socket) => socket.end('ok'))).toEqual(complete)
  })

  test('is incomplete if it is cut off or never comes', async () => {
    expect((await get('Content-Length: 3', (socket) => socket.end('ok'))).bodyError).toBe('unexpected EOF')
    // On a busy machine, the head may miss the timeout too.
    const late = await get('Connection: close', () => {}, 300).then(({ bodyError }) => bodyError, String)
    expect(late).toEndWith('context deadline exceeded')
  })
})

describe('a hook by HTTP', () => {
  const run = (action: HTTPGetAction) => {
    const runner = { execSync: () => Promise.reject(), sleep: () => Promise.reject() }
    const place = { containerId: 'c', podIP: '127.0.0.1', timeoutMs: 60_000 }
    return runHook(runner, { metadata: { name: 'p' } } as Pod, container, { httpGet: action }, place)
  }

  test('is done once it was answered, whatever the answer', async () => {
    const server = answering('HTTP/1.1 404 Not Found\r\n\r\n')
    await run({ port: server.port })
    expect(server.asked[0]).toContain('kube-lifecycle/1.37')
  })

  test('by HTTPS takes a server that speaks HTTP, and does not tell it secrets', async () => {
    const server = answering('HTTP/1.0 400 Bad Request\r\n\r\n')
    await run({ port: server.port, scheme: 'HTTPS', httpHeaders: [{ name: 'Authorization', value: 'Bearer x' }] })
    expect(server.asked[1]).toStartWith('GET / HTTP/1.1')
    expect(server.asked[1]).not.toContain('Bearer')
  })

  test('fails where nobody answers', async () => {
    expect(await run({ port: 1 }).catch((error: Error) => error.message)).toContain('ECONNREFUSED')
  })
})
