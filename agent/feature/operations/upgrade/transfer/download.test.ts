import { afterEach, beforeEach, expect, test } from 'bun:test'
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isStored, storedPath } from '../switch/executables.ts'
import { type AskPeer, FileServer } from './delta.ts'
import { type DownloadOptions, download } from './download.ts'

const content = createHash('shake128', { outputLength: 4_000_000 }).digest()
const describe = (bytes: Buffer) => ({
  name: 'skein',
  kind: 'executable',
  sizeBytes: bytes.length,
  sha256: Bun.SHA256.hash(bytes, 'hex'),
})
const file = describe(content)
let root: string
let server: FileServer
let options: DownloadOptions
let receivedBytes: number

const ask: AskPeer = async function* (request) {
  yield await server.respond(request)
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-delta-'))
  server = new FileServer(root)
  receivedBytes = 0
  options = {
    folder: join(root, 'receiver'),
    base: join(root, 'base'),
    peers: [{ name: 'peer', ask }],
    signal: new AbortController().signal,
    received(sizeBytes) {
      receivedBytes += sizeBytes
    },
  }
  writeFileSync(storedPath(root, file), content)
  writeFileSync(options.base, '')
})
afterEach(() => rmSync(root, { recursive: true }))

test('only changed chunks are sent, although the others have moved', async () => {
  writeFileSync(
    options.base,
    Buffer.concat([content.subarray(7, 2_000_000), Buffer.from('old'), content.subarray(2_000_000)]),
  )
  await download(file, options)
  expect(isStored(options.folder, file)).toBe(true)
  expect(receivedBytes).toBeLessThan(100_000)
})

test('an interrupted transfer resumes, also from another peer', async () => {
  let requests = 0
  const flaky: AskPeer = (request) => {
    if (++requests % 3 === 0) throw new Error('cut')
    return ask(request)
  }
  const peers = [{ name: 'flaky', ask: flaky }]
  await expect(download(file, { ...options, peers })).rejects.toThrow('from flaky failed: cut')
  await download(file, { ...options, peers: [...peers, ...options.peers] })
  expect(receivedBytes).toBeWithin(content.length, content.length * 1.01)
})

test('another file than the signed one is not kept', async () => {
  const other = Buffer.from(content).fill(0, 0, 8)
  const { sha256 } = describe(other)
  writeFileSync(storedPath(root, { sha256 }), other)
  options.peers = [{ name: 'peer', ask: (request) => ask({ ...request, sha256 }) }]
  await expect(download(file, options)).rejects.toThrow('checksum')
  expect(readdirSync(options.folder)).toEqual([])
})

test('the sender refuses paths, large ranges and a damaged copy', async () => {
  await expect(server.respond({ sha256: '../base' })).rejects.toThrow('checksum')
  await expect(server.respond({ ...file, ranges: [[0, 2e6]] })).rejects.toThrow('at most')
  writeFileSync(storedPath(root, file), 'x')
  await expect(server.respond(file)).rejects.toThrow('damaged')
})

test.each([true, false])(
  'a cut download from a URL is completed (the server supports ranges: %p)',
  async (hasRanges) => {
    await using web = Bun.serve({
      hostname: '127.0.0.1',
      port: 0,
      fetch({ headers }) {
        if (headers.get('range') !== 'bytes=1000-') return new Response(content.subarray(0, 1000))
        return hasRanges ? new Response(content.subarray(1000), { status: 206 }) : new Response(content)
      },
    })
    Object.assign(options, { peers: [], url: web.url.href })
    await expect(download(file, options)).rejects.toThrow('ended after 1000')
    await download(file, options)
    expect(receivedBytes).toBe(content.length + (hasRanges ? 0 : 1000))
  },
)

test('every attempt reports that the file on the server is truncated', async () => {
  await using web = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch: ({ headers }) => new Response(content.subarray(0, 1000), { status: headers.has('range') ? 416 : 200 }),
  })
  Object.assign(options, { peers: [], url: web.url.href })
  for (const _ of [1, 2]) await expect(download(file, options)).rejects.toThrow('ended after 1000')
})
