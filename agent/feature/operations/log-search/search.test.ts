import { afterAll, expect, test } from 'bun:test'
import { appendFileSync, cpSync, mkdtempSync, renameSync, rmSync, symlinkSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import type { ListLogFiles } from '../../../worker/log/log-file.ts'
import { LostLogs } from '../../../worker/log/lost-logs.ts'
import { ClusterSearch } from './cluster-search.ts'
import { searchNode } from './node-search.ts'
import { type Query, queryOf, selectsPod } from './query.ts'
import type { LogRequest } from './rpc.ts'
import { type Positions, Scan } from './scan.ts'
import { type LogBatch, reportsGap, timeText } from './shared/results.ts'
import { LogNode, webPod } from './test/log-node.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-log-search-'))
afterAll(() => rmSync(root, { recursive: true }))

const newNode = (): LogNode => new LogNode(mkdtempSync(join(root, 'node-')))
const startUs = Date.parse('2026-01-01T00:00:00Z') * 1000
const at = (step: number, text: string) => [startUs + step, text] as const
const query = (request: Partial<LogRequest> = {}): Query => queryOf({ ...request, namespace: 'shop' }, 'uid-shop')
const textsOf = ({ lines }: { lines: { text: string }[] }): string[] => lines.map(({ text }) => text)

function batches(nodes: Record<string, LogNode | Error>, asked: Query): AsyncGenerator<LogBatch> {
  async function* ask(name: string, one: Query, signal: AbortSignal) {
    const node = nodes[name]!
    if (node instanceof Error) throw node
    for await (const items of searchNode(node.logs.listFiles, one, signal)) yield* items
  }
  return new ClusterSearch({ names: () => Object.keys(nodes), ask }, asked).batches(new AbortController().signal)
}

const search = async (nodes: Record<string, LogNode | Error>, asked: Query): Promise<LogBatch> =>
  (await Array.fromAsync(batches(nodes, asked)))[0]!

test('the stored format of the first release with kept logs opens', async () => {
  const directory = mkdtempSync(join(root, 'node-'))
  cpSync(join(import.meta.dir, '../../../../test/fixtures/kept-logs-1'), join(directory, 'kept-logs'), {
    recursive: true,
  })
  const { lines } = await search({ a: new LogNode(directory) }, query({ workload: 'deploy/web', text: 'failed' }))
  expect(lines.map(({ timeUs, pod, text }) => `${timeText(timeUs)} ${pod} ${text}`)).toEqual([
    '2026-12-01T00:00:00.000000Z web-old order 0 failed',
    '2026-12-01T00:33:20.000000Z web-old order 2000 failed',
    '2026-12-01T01:06:40.000000Z web-old order 4000 failed',
  ])
})

test('pages return each line of all nodes, pods, restarts and rotated files once, in order', async () => {
  const nodes = { a: newNode(), b: newNode() }
  const all = Array.from({ length: 12_000 }, (_, step) => at(step, `line ${step} ${'x'.repeat(step % 500)}`))
  const part = (rest: number) => all.filter((_, step) => step % 4 === rest)
  nodes.a.write(webPod('gone'), part(0))
  await nodes.a.logs.remove('uid-gone')
  await nodes.a.logs.retire(nodes.a.write(webPod('web-1'), part(1)))
  const file = nodes.b.write(webPod('web-2'), part(2), 1)
  renameSync(file, `${file}.20260101-000000`)
  nodes.b.write(webPod('web-2'), part(3), 1)
  const found: string[][] = []
  for (let untilUs: number | undefined = startUs + all.length; untilUs !== undefined;) {
    const page = await search(nodes, query({ workload: 'web', untilUs, tail: found.length % 2 ? 700 : 5000 }))
    expect(textsOf(page).join('').length).toBeLessThan(2 ** 20)
    found.unshift(textsOf(page))
    untilUs = page.earlierUntilUs
  }
  expect(found.flat()).toEqual(all.map(([, text]) => text))
  const range = await search(nodes, query({ sinceUs: startUs + 500, untilUs: startUs + 501 }))
  expect(textsOf(range)).toEqual(['line 500 ', 'line 501 x'])
})

test('the text is plain, ignores the case of A to Z, and is sought only in what the container wrote', async () => {
  const a = newNode()
  a.write(
    webPod('web-1'),
    ['Zap ERROR @[', '', 'to stdout', 'año (a+)+$', '`{'].map((text, step) => at(step, text)),
  )
  const find = async (text: string) => textsOf(await search({ a }, query({ text })))
  expect(await find('zAP error')).toEqual(['Zap ERROR @['])
  expect(await find('@[')).toEqual(['Zap ERROR @['])
  expect(await find('STDOUT')).toEqual(['to stdout'])
  expect(await find('ño (a+)+$')).toEqual(['año (a+)+$'])
  expect(await find('2026')).toEqual([])
  expect(await find('')).toHaveLength(5)
})

test('only the named workload of this very namespace is searched', async () => {
  const a = newNode()
  a.write(webPod('web-1'), [at(1, 'ours')])
  a.write(webPod('web-2', 'bank'), [at(2, 'theirs')])
  for (const workload of [undefined, 'web', 'Deployment/web', 'deployments.apps/web', 'rs/web-7d9', 'po/web-1'])
    expect(textsOf(await search({ a }, query({ workload })))).toEqual(['ours'])
  const others = [{ workload: 'sts/web' }, { workload: 'eb' }, { container: 'side' }].map(query)
  for (const other of [...others, { ...query(), namespaceUid: 'uid-of-a-later-shop' }])
    expect(await search({ a }, other)).toMatchObject({ lines: [], notices: [{ reason: 'no-logs' }] })
})

test.each([
  [{ text: 'x'.repeat(201) }, 'at most 200 bytes'],
  [{ text: 'a\nb' }, 'one line'],
  [{ tail: 5001 }, '0 to 5000 lines'],
  [{ untilUs: 1, follow: true }, 'either --until or --follow'],
  [{ sinceUs: 2, untilUs: 1 }, 'before --since'],
  [{ workload: '../web' }, 'KIND/NAME'],
])('%j is refused', (request, message) => expect(() => query(request)).toThrow(message))

test('missing nodes and damaged files are named; huge lines and links do no harm', async () => {
  const a = newNode()
  await a.logs.retire(a.write(webPod('web-1'), [at(0, 'lost')]))
  truncateSync((await a.kept.list())[0]!.path, 20)
  const lines = [at(1, 'before'), at(2, 'x'.repeat(2 ** 20)), at(3, 'y'.repeat(50_000)), at(4, 'after')]
  const file = a.write(webPod('web-1'), lines, 1)
  symlinkSync(a.write(webPod('db', 'bank'), [at(5, 'theirs')]), `${file}.link`)
  const found = await search({ a, b: new Error('no link'), c: new UnknownPurposeError('log-search') }, query())
  expect(textsOf(found)).toEqual(['before', `${'y'.repeat(16_384)}...`, 'after'])
  const named = found.notices.map(({ node, reason }) => `${node} ${reason}`)
  expect(named.sort()).toEqual(['a damaged', 'b unreachable', 'c older-release'])
})

test('a scan that is out of time returns the newest lines that it has, and says so', async () => {
  const a = newNode()
  a.write(webPod('web-1'), [at(0, 'hit old'), ...Array(9000).fill(at(1, 'filler')), at(2, 'hit new')])
  let checks = 0
  const result = await new Scan(query({ text: 'hit' }), new Map(), () => checks++ > 0).run(a.logs.listFiles)
  expect(result).toMatchObject({ lines: [{ text: 'hit new' }], summary: { isTimedOut: true } })
})

test('scans neither lose nor repeat a line while its file is written, rotated and kept', async () => {
  const [a, pod, positions] = [newNode(), webPod('web-1'), new Map() as Positions]
  const scan = async (list = a.logs.listFiles) => textsOf(await new Scan(query(), positions, () => false).run(list))
  const file = a.write(pod, [at(1, 'one')])
  appendFileSync(file, `${timeText(startUs + 2)} stdout F tw`)
  expect(await scan()).toEqual(['one'])
  appendFileSync(file, 'o\n')
  let isRotated = false
  const rotatingList: ListLogFiles = async (selects) => {
    const files = await a.logs.listFiles(selects)
    if (isRotated) return files
    isRotated = true
    renameSync(file, `${file}.20260101-000000`)
    a.write(pod, [at(3, 'three')])
    return files
  }
  expect(await scan(rotatingList)).toEqual(['two', 'three'])
  a.write(pod, [at(4, 'four')])
  await a.logs.remove('uid-web-1')
  expect(await scan()).toEqual(['four'])
  expect(await scan()).toEqual([])
})

test('following finds a later pod, and reports a flood instead of buffering it', async () => {
  const a = newNode()
  a.write(webPod('web-1'), [at(0, 'old')])
  const followed = batches({ a }, query({ follow: true, tail: 0 }))
  const nextLines = async (): Promise<LogBatch> => {
    const batch: LogBatch = (await followed.next()).value
    return batch.lines.length > 0 ? batch : nextLines()
  }
  expect((await followed.next()).value).toMatchObject({ lines: [] })
  a.write(webPod('web-2'), [at(1, 'new')])
  expect(textsOf(await nextLines())).toEqual(['new'])
  const flood = Array.from({ length: 6000 }, (_, step) => at(2 + step, `${step}`))
  a.write(webPod('web-2'), flood)
  const received: LogBatch[] = []
  const isSkipReported = () => received.some(({ notices }) => notices.some(({ reason }) => reason === 'skipped'))
  while (!isSkipReported()) received.push((await followed.next()).value)
  expect(received.flatMap(textsOf)).toEqual(flood.slice(1000).map(([, text]) => text))
  await followed.return(undefined)
})

test('a search reports the logs that were purged or not kept, if it would have shown them', async () => {
  const directory = mkdtempSync(join(root, 'node-'))
  const before = new LogNode(directory)
  const nowUs = Date.now() * 1000
  for (const name of ['purged', 'not-kept']) {
    before.write(webPod(name), [[nowUs, 'gone']])
    await before.logs.remove(`uid-${name}`)
    await before.kept.free(1)
    before.disk.bavail = 0
  }
  await before.logs.discard(before.write(webPod('trimmed'), [[nowUs, 'gone']]))
  const a = new LogNode(directory)
  a.write(
    webPod('later'),
    [1, 2, 3].map((hours) => [nowUs + hours * 3600e6, 'there'] as const),
  )
  const reasons = async (request: Partial<LogRequest>) =>
    (await search({ a }, query(request))).notices.filter(reportsGap).map(({ reason, node }) => `${reason} ${node}`)
  for (const workload of ['pod/purged', 'pod/not-kept', 'pod/trimmed', 'deploy/web'])
    expect(await reasons({ workload })).toEqual(['purged a'])
  for (const request of [
    { workload: 'pod/later' },
    { container: 'other' },
    { untilUs: nowUs - 1 },
    { sinceUs: nowUs + 60e6 },
    { tail: 1 },
  ])
    expect(await reasons(request)).toEqual([])
})

test('the stored format of the first release with lost logs opens', async () => {
  const directory = mkdtempSync(join(root, 'node-'))
  cpSync(join(import.meta.dir, '../../../../test/fixtures/lost-logs-1.json'), join(directory, 'lost-logs.json'))
  const { notices } = await search({ a: new LogNode(directory) }, query({ workload: 'deploy/web' }))
  expect(notices).toMatchObject([{ reason: 'purged', text: expect.stringContaining('before 2026-12-01T01:00:00') }])
})

test('the gaps of very many pods are reported for their whole namespace', async () => {
  const lost = new LostLogs('unused')
  const pod = { namespace: 'shop', namespaceUid: 'uid-shop', workloads: [] }
  for (let index = 0; index < 1500; index++)
    lost.add({ pod: { ...pod, name: `job-${index}` }, container: 'main', firstUs: index, lastUs: index })
  expect(lost.gaps).toHaveLength(1000)
  const ofFirst = lost.gaps.filter((gap) => selectsPod(query({ workload: 'job-0' }), gap.pod))
  expect(ofFirst).toMatchObject([{ firstUs: 0, lastUs: 500 }])
})
