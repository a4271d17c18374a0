import { afterAll, expect, test } from 'bun:test'
import { text } from 'node:stream/consumers'
import { createCa, issueCertificate } from '../identity/certificate.ts'
import { type OutboundRequest, request } from './request.ts'

const validity = { nowMs: Date.now(), lifetimeMs: 3600_000 }
const ca = await createCa('company', validity.nowMs, validity.lifetimeMs)
const own = await issueCertificate(ca, { commonName: 'host', addresses: ['127.0.0.1'], uses: ['server'], ...validity })
const server = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  tls: { cert: own.certificatePem, key: own.keyPem },
  routes: {
    '/ten': () => new Response('0123456789'),
    '/packed': () => new Response(Bun.gzipSync('x'.repeat(1e5)), { headers: { 'content-encoding': 'gzip' } }),
    '/moved': () => Response.redirect('/ten'),
    '/loop': () => Response.redirect('/loop'),
    '/plain': ({ url }) => Response.redirect(url.replace('https', 'http')),
    '/stalled': () => new Response(new ReadableStream({ start: (stream) => stream.enqueue('a') })),
  },
})
afterAll(() => server.stop(true))

const defaults = { timeoutMs: 60_000, maxBytes: 10, tls: { ca: ca.certificatePem } }

test.each<[string, Partial<OutboundRequest>, string]>([
  ['ten', {}, '200 0123456789'],
  ['ten', { maxBytes: 9 }, 'too-large'],
  ['packed', { maxBytes: 1000 }, 'too-large'],
  ['ten', { tls: {} }, 'untrusted'],
  ['moved', {}, '302 '],
  ['moved', { maxRedirects: 1 }, '200 0123456789'],
  ['loop', { maxRedirects: 3 }, '302 '],
  ['plain', { maxRedirects: 1 }, 'redirect'],
  ['stalled', { timeoutMs: 200 }, 'TimeoutError'],
  ['stalled', { timeoutMs: 200, isDownload: true }, 'TimeoutError'],
])('/%s with %j gives %s', async (path, options, expected) => {
  const outcome = await request(`${server.url}${path}?hush`, { ...defaults, ...options })
    .then(async ({ status, body }) => `${status} ${await text(body)}`)
    .catch(({ code, message }) => (message.includes('hush') ? message : code))
  expect(outcome).toBe(expected)
})
