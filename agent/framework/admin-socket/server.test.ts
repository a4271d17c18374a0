import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { failureOf } from '../../../test/lab/failure.ts'
import { type AdminHandler, AdminRefusal, AdminRegistry, adminCall, handle } from '../admin-rpc.ts'
import { field } from '../request-schema.ts'
import { askAdmin, streamAdmin, streamAdminItems } from './client.ts'
import { serveAdmin } from './server.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-admin-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const echoCall = adminCall('echo', { name: field.string, count: field.optional(field.number) }).returns<object>()
const echo = handle(echoCall, (request) => ({ request }))
const plainCall = adminCall('plain').returns<unknown>()
const bytesCall = adminCall('bytes').streamsBytes()

async function serving(handlers: AdminHandler[], use: (path: string) => Promise<void>): Promise<void> {
  const path = join(root, 'admin.sock')
  const served = serveAdmin(path, new AdminRegistry(handlers))
  try {
    await use(path)
  } finally {
    await served.stop()
  }
}

/** A request as another release could send it. */
async function post(unix: string, name: string, body: string): Promise<[number, unknown]> {
  const response = await fetch(`http://node/v1/${name}`, { unix, method: 'POST', body })
  return [response.status, await response.json()]
}

test('a call returns JSON, on a socket that only its owner can use', async () => {
  await serving([echo], async (path) => {
    expect(await askAdmin(path, echoCall, { name: 'ü', count: 2 })).toEqual({ request: { name: 'ü', count: 2 } })
    expect(statSync(path).mode & 0o777).toBe(0o600)
  })
})

test('null, absent and unknown fields from another release are accepted', async () => {
  await serving([echo, handle(plainCall, () => {})], async (path) => {
    const response = await post(path, 'echo', '{"name":"a","count":null,"newer":1}')
    expect(response).toEqual([200, { request: { name: 'a' } }])
    expect(await post(path, 'plain', 'null')).toEqual([200, null])
    expect(await post(path, 'plain', '{"addresses":[]}')).toEqual([200, null])
  })
})

test('a request that does not match the schema is refused before the handler runs', async () => {
  let calls = 0
  await serving([handle(echoCall, () => ({ calls: ++calls }))], async (path) => {
    expect(await post(path, 'echo', '{"name":"a","count":"2"}')).toEqual([
      400,
      { error: 'invalid echo request: the field count must be a number' },
    ])
    expect(await post(path, 'echo', '{')).toEqual([400, { error: 'the request is not JSON' }])
  })
  expect(calls).toBe(0)
})

test('registering a name twice throws', () => {
  const registry = new AdminRegistry([echo])
  const sameName = handle(adminCall('echo').returns<number>(), () => 1)
  expect(() => registry.add([sameName])).toThrow('the admin call echo is registered twice')
})

test('the node can make a call in its own process', async () => {
  const registry = new AdminRegistry([echo])
  expect(await registry.call(echoCall, { name: 'a' })).toEqual({ request: { name: 'a' } })
  expect(await registry.call(plainCall)).toBeUndefined()
})

test('a refusal arrives as AdminRefusal, any other error as Error', async () => {
  const refuse = handle(plainCall, () => {
    throw new AdminRefusal('the node is not empty')
  })
  const fail = handle(echoCall, () => Promise.reject(new TypeError('broken')))
  await serving([refuse, fail], async (path) => {
    expect(await failureOf(askAdmin(path, plainCall))).toEqual(new AdminRefusal('the node is not empty'))
    const broken = await failureOf(askAdmin(path, echoCall, { name: 'a' }))
    expect(broken).not.toBeInstanceOf(AdminRefusal)
    expect(broken.message).toBe('broken')
  })
})

test('an unknown call, an oversized request and a missing node are reported', async () => {
  await serving([echo], async (path) => {
    expect((await failureOf(askAdmin(path, adminCall('toString').returns()))).message).toContain('/v1/toString')
    expect((await failureOf(askAdmin(path, echoCall, { name: 'x'.repeat(2_000_000) }))).name).toBe('AdminRefusal')
  })
  expect((await failureOf(askAdmin(join(root, 'none.sock'), plainCall))).name).toBe('NoNodeRuns')
})

test('a call is served as soon as its component has started', async () => {
  const registry = new AdminRegistry()
  const starting = ['network']
  const path = join(root, 'starting.sock')
  const served = serveAdmin(path, registry, { starting: () => starting })
  try {
    const early = await failureOf(askAdmin(path, plainCall))
    expect(early).toEqual(new AdminRefusal('this node is still starting (network): try again'))
    starting.pop()
    expect((await failureOf(askAdmin(path, plainCall))).message).toContain('/v1/plain')
    registry.add([handle(plainCall, async () => ['tunnel'])])
    expect(await askAdmin(path, plainCall)).toEqual(['tunnel'])
  } finally {
    await served.stop()
  }
})

test('a stream is produced no faster than it is read, and ends with its reader', async () => {
  let produced = 0
  const { promise: ended, resolve } = Promise.withResolvers<string>()
  async function* endless() {
    try {
      for (;;) yield new Uint8Array(65_536).fill(++produced)
    } finally {
      resolve('ended')
    }
  }
  await serving([handle(bytesCall, endless)], async (path) => {
    for await (const chunk of streamAdmin(path, bytesCall)) {
      expect(chunk[0]).toBe(1)
      break
    }
    expect(await ended).toBe('ended')
    expect(produced).toBeLessThan(1000)
  })
})

test('a stream that fails midway throws instead of ending', async () => {
  async function* breaking() {
    yield new Uint8Array(100_000)
    throw new Error('the disk is gone')
  }
  await serving([handle(bytesCall, breaking)], async (path) => {
    expect((await failureOf(Array.fromAsync(streamAdmin(path, bytesCall)))).message).toBe('the disk is gone')
  })
})

test('a stream of items is JSON lines on the wire', async () => {
  const itemsCall = adminCall('bytes').streams<{ text: string }>()
  async function* items() {
    yield* [{ text: 'a\nb' }, { text: 'ü' }]
  }
  await serving([handle(itemsCall, items)], async (path) => {
    expect(await Array.fromAsync(streamAdminItems(path, itemsCall))).toEqual([{ text: 'a\nb' }, { text: 'ü' }])
    const bytes = Buffer.concat(await Array.fromAsync(streamAdmin(path, bytesCall)))
    expect(bytes.toString()).toBe('{"text":"a\\nb"}\n{"text":"ü"}\n')
  })
})

test('the compiler holds callers and handlers to the declaration', async () => {
  const countCall = adminCall('count', { name: field.string }).returns<{ count: number }>()
  // @ts-expect-error The response has the wrong type.
  handle(countCall, () => ({ count: 'one' }))
  // @ts-expect-error The request has no such field.
  handle(countCall, ({ size }) => ({ count: size }))
  // @ts-expect-error A stream needs a handler that streams.
  handle(bytesCall, async () => ({}))
  await serving([handle(countCall, ({ name }) => ({ count: name.length }))], async (path) => {
    const { count }: { count: number } = await askAdmin(path, countCall, { name: 'abc' })
    expect(count).toBe(3)
    // @ts-expect-error The request is required.
    expect((await failureOf(askAdmin(path, countCall))).message).toContain('name is required')
    // @ts-expect-error The field has the wrong type.
    expect((await failureOf(askAdmin(path, countCall, { name: 1 }))).message).toContain('name must be a string')
  })
})

test('if the agent stops during a call, the error says what to do', async () => {
  const unix = join(root, 'stopping.sock')
  using _listener = Bun.listen({ unix, socket: { data: (socket) => void socket.end() } })
  expect((await failureOf(askAdmin(unix, plainCall))).message).toStartWith('the agent stopped before it responded')
})
