/** Commands that involve files, run with a kubeconfig. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ApiError } from '../../../api/object/api-error.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { type Laptop, startLaptop } from '../../../test/kubectl/laptop.ts'
import { targetNodeCall, upCall } from '../../feature/applications/compose/model/rpc.ts'
import { saveSnapshotCall } from '../../feature/data/backup/rpc.ts'
import { restoreHandlers } from '../../feature/data/backup/volume/restore/detached.ts'
import { openDashboardCall } from '../../feature/operations/dashboard/rpc.ts'
import { AdminRefusal, handle } from '../../framework/admin-rpc.ts'
import { authorText } from '../../framework/author/command-author.ts'
import { uploadsIn } from '../../framework/upload/receive.ts'
import { beginUploadCall, endUploadCall, maxChunkBytes, uploadChunkCall } from '../../framework/upload/rpc.ts'
import { importImagesCall, listImagesCall } from '../../worker/rpc.ts'

setDefaultTimeout(60_000)
const archive = randomBytes(1e6)
const imported = `0 imported ${Bun.hash(archive)}\n`
const lost = new ApiError(502, 'BadGateway', 'the connection was lost')
let laptop: Laptop

beforeAll(async () => {
  laptop = await startLaptop()
  laptop.serve(
    handle(listImagesCall, () => ({ images: [] })),
    handle(importImagesCall, ({ file }) => ({ images: [`${Bun.hash(readFileSync(file))}`] })),
  )
})
afterAll(() => laptop[Symbol.asyncDispose]())

function fileWith(name: string, content: string | Uint8Array): string {
  writeFileSync(join(laptop.home, name), content)
  return join(laptop.home, name)
}

const stored = (): string[] =>
  readdirSync(uploadsIn(laptop.node.run)).map((name) => join(uploadsIn(laptop.node.run), name))

/** `afterChunk` runs between the node's write and its response. */
function addImage(afterChunk: (offset: number) => void = () => {}): Promise<string> {
  const real = laptop.uploads.handlers.find(({ name }) => name === uploadChunkCall.name)!
  laptop.serve(
    handle(uploadChunkCall, async (chunk, signal) => {
      const state = await real.respond(chunk, signal)
      afterChunk(chunk.offset)
      return state as never
    }),
  )
  return laptop.skein('images', 'add', fileWith('app.tgz', Bun.gzipSync(archive)), '--node', 'one')
}

const addHalf = (): Promise<string> =>
  addImage((offset) => {
    if (offset > 0) throw new AdminRefusal('stopped')
  })

test('an upload outlasts a lost response and a lost tail, and leaves no file', async () => {
  let count = 0
  const result = await addImage(() => {
    if (++count === 2) throw lost
    if (count === 4) truncateSync(stored()[0]!, 1000)
  })
  expect([result, stored()]).toEqual([imported, []])
  expect(laptop.audited.map((call) => call.split(' ')[0])).toEqual(['upload-begin', 'images-import'])
})

test('a repeated command continues its upload, and notices damage', async () => {
  await addHalf()
  const [{ size }, offsets] = [statSync(stored()[0]!), [] as number[]]
  expect([await addImage((offset) => offsets.push(offset)), offsets[0]]).toEqual([imported, size])
  await addHalf()
  writeFileSync(stored()[0]!, 'damaged', { flag: 'r+' })
  expect(await addImage()).toMatch(/^1 .*was damaged/)
  expect(stored()).toEqual([])
})

test('an upload must be announced and fit, and expires', async () => {
  const [begin, chunk] = laptop.uploads.handlers.map(
    ({ respond }) =>
      async (changes: object) =>
        respond(
          { sha256: 'a'.repeat(64), sizeBytes: 1, offset: 0, data: Bun.zstdCompressSync('ab'), ...changes },
          AbortSignal.any([]),
        ),
  )
  await expect(begin!({ sha256: '../a' })).rejects.toThrow('needs a SHA-256')
  await expect(begin!({ sizeBytes: 2 ** 52 })).rejects.toThrow('free some space')
  await expect(chunk!({})).rejects.toThrow('no longer has')
  await begin!({})
  await expect(chunk!({})).rejects.toThrow('larger than announced')
  await laptop.uploads.sweep()
  utimesSync(stored()[0]!, 0, 0)
  await laptop.uploads.sweep()
  expect(stored()).toEqual([])
})

test('a snapshot is saved on the laptop, unless its stream breaks', async () => {
  laptop.serve(
    handle(saveSnapshotCall, async function* ({ plain }) {
      yield archive
      if (plain) throw lost
    }),
  )
  const file = join(laptop.home, 'snapshot')
  expect([(await laptop.skein('backup', 'save', file, '--plain'))[0], existsSync(file)]).toEqual(['1', false])
  await laptop.skein('backup', 'save', file)
  expect(readFileSync(file).equals(archive)).toBe(true)
})

test("a bind mount never takes the laptop's path for the node's", async () => {
  laptop.serve(
    handle(targetNodeCall, () => ({ name: 'one', exposures: [], ingress: { nodeCidr: '10.44.0.0/16', services: [] } })),
    handle(upCall, async function* ({ plan }) {
      yield { subject: 'required', message: `${plan.requiredPaths}` }
    }),
  )
  const up = (mount: unknown, target = ['--node', 'one']): Promise<string> =>
    laptop.skein(
      'up',
      fileWith('compose.yaml', JSON.stringify({ services: { web: { image: 'web:1', volumes: [mount] } } })),
      ...target,
    )
  for (const source of ['./data', '~/data', '$PWD/data'])
    expect(await up(`${source}:/data`)).toContain(`${source} is on this machine, but the service runs on one`)
  expect(await up({ type: 'bind', source: '/srv/only-there', target: '/data' })).toMatch(/^0 .*only-there/)
  expect(await up('/srv:/data', [])).toMatch(/^2 .*--node/)
  expect(await up('./data:/data', ['--print'])).toStartWith('0 ')
})

test('the dashboard signs in the user of the kubeconfig', async () => {
  laptop.serve(handle(openDashboardCall, ({ user, groups }) => ({ links: [`http://127.0.0.1/${user}/${groups}`] })))
  expect(await laptop.skein('dashboard', '--node', 'one')).toContain('/ann/system:masters\n')
})

/** Restores two volumes, and breaks the connection between them. Each outcome tells the state of the restore. */
function restoreWithBreak(meanwhile: (signal: AbortSignal) => unknown): Promise<string> {
  const broken = Promise.withResolvers<void>()
  const [start, ...others] = restoreHandlers(silentLogger, async function* (_request, signal) {
    yield { outcome: { claim: 'shop/a', problem: 'first' } }
    await broken.promise
    await meanwhile(signal)
    yield { outcome: { claim: 'shop/b', problem: signal.aborted ? 'aborted' : `by ${JSON.parse(authorText()!)[0]}` } }
  })
  laptop.serve(...others, {
    ...start!,
    async *respond(body, _signal, author) {
      const gone = new AbortController()
      for await (const update of start!.respond(body, gone.signal, author) as AsyncIterable<unknown>) {
        yield update
        break
      }
      gone.abort()
      broken.resolve()
      throw lost
    },
  })
  return laptop.skein('volumes', 'restore', '--lost')
}

test('a restore continues under its author without the laptop, which then shows the rest', async () => {
  expect(await restoreWithBreak(() => {})).toMatch(/^1 .*first\n.*by ann\n$/)
})

test('Ctrl-C cancels a restore, and a restarted node does not repeat it', async () => {
  const interrupt = (signal: AbortSignal): Promise<unknown> => {
    process.listeners('SIGINT').at(-1)!('SIGINT')
    return new Promise((resolve) => signal.addEventListener('abort', resolve))
  }
  expect(await restoreWithBreak(interrupt)).toEndWith('aborted\n')
  const restart = (): void => laptop.serve(...restoreHandlers(silentLogger, async function* () {}))
  expect(await restoreWithBreak(restart)).toContain('does not know this restore')
})

test('a damaged or oversized chunk is refused with the reason', async () => {
  const content = { sha256: '0'.repeat(64), sizeBytes: 2 * maxChunkBytes }
  const call = async ({ name }: { name: string }, request: object) =>
    laptop.uploads.handlers.find((one) => one.name === name)!.respond(request as never, new AbortController().signal)
  await call(beginUploadCall, content)
  for (const data of [Buffer.from('damaged'), Bun.zstdCompressSync(Buffer.alloc(maxChunkBytes + 1))])
    await expect(call(uploadChunkCall, { ...content, offset: 0, data })).rejects.toThrow('zstd frame of at most')
  await call(endUploadCall, content)
})
