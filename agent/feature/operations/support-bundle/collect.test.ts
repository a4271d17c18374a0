import { Database } from 'bun:sqlite'
import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeHeader } from '../../../../mesh/branch/file-format.ts'
import { encodeFrame } from '../../../../mesh/branch/frame.ts'
import { encodeTransaction } from '../../../../mesh/store/operation.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { type BranchRecord, encodeRecord } from '../../sites/autonomy/record/record.ts'
import { readAgentSettings } from './agent-settings.ts'
import { gather } from './gather.ts'
import { fileTail, programOutput } from './host-text.ts'
import { loadRedactor } from './known-secrets.ts'
import { fetchReport } from './peer-rpc.ts'
import { recentWrites } from './recent-writes.ts'
import { decodeReport, encodeReport } from './report.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-support-'))
afterAll(() => rmSync(root, { recursive: true }))
const limits = { sinceMs: 3600_000, logBytes: 1000 }

async function written(name: string, text: string): Promise<string> {
  await Bun.write(join(root, name), text)
  return join(root, name)
}

test('logs are limited by age and size, and cut between lines', async () => {
  const recent = `{"time":"${new Date().toISOString()}"}\nlast\n`
  const file = await written('log', `time="2001-01-01T00:00:00.123456789Z" old\n${recent}`)
  expect(await fileTail(file, limits)).toBe(recent)
  expect(await fileTail(file, { ...limits, logBytes: 10 })).toBe('[cut at the size limit]\nlast\n')
  expect(await programOutput(['yes', 'line'], 12)).toBe('line\nline\n[cut at the size limit]\n')
})

test('a node with a damaged store and no agent still gets a report, without host credentials', async () => {
  await written('view/view.sqlite', 'damaged')
  await written('worker/containerd.log', 'hidden-argument')
  const credentials = await written('backup', 'SFTP_PASSWORD=hidden-login\n')
  const configFile = await written('config.yaml', `# hidden\ntoken: hidden\nsnapshots-credentials: ${credentials}\n`)
  const logFile = await written('agent.log', 'refused hidden-login\n')
  const result = await gather({ ...limits, directory: dataDirectoryAt(root), configFile, logFile })
  expect(result.nodes).toMatchObject([{ state: 'collected', files: { 'agent.log': 'refused [redacted]\n' } }])
  expect(result.nodes[0]!.notes.join()).toContain('containerd.log is omitted')
  expect(result.cluster.notes.join()).toContain('pods.json is incomplete')
  expect(JSON.stringify(result)).not.toContain('hidden')
}, 60_000)

test('offline nodes and starting nodes are distinguished', async () => {
  const peers = {
    links: { self: 'self', status: () => [{ peer: 'old', state: 'connected' }] },
    tunnels: { open: () => Promise.reject(new UnknownPurposeError()) },
    members: () => ['old', 'off'].map((name) => ({ name, key: name })),
  } as unknown as Peers
  const { signal } = new AbortController()
  expect(await fetchReport(peers, 'old', limits, signal)).toEqual({ state: 'older-release' })
  expect(await fetchReport(peers, 'off', limits, signal)).toEqual({ state: 'offline' })
})

test("a report cannot name a file outside its node's directory", () => {
  expect(() => decodeReport(encodeReport({ files: { '../file': '' }, notes: [] }))).toThrow('invalid file name')
})

test('knows the values of pods, and of Secrets that a cut-off site has not merged yet', async () => {
  const directory = dataDirectoryAt(join(root, 'site'))
  const database = new Database(await written('site/view/view.sqlite', ''))
  database.run('CREATE TABLE entries(key TEXT PRIMARY KEY, value BLOB)')
  const container = { args: ['argument', '--pin=opening'], env: [{ value: 'variable' }, { value: 'warehouse' }] }
  const objects = {
    'pods/a/b': { spec: { initContainers: [container] } },
    'namespaces/warehouse': { metadata: { name: 'warehouse' } },
  }
  for (const [key, object] of Object.entries(objects)) {
    database.run('INSERT INTO entries VALUES(?, ?)', [`registry/core/${key}`, Buffer.from(JSON.stringify(object))])
  }
  database.close()
  const change = { type: 'change', subject: 'registry/core/secrets/a/b', after: { data: { key: btoa('unmerged') } } }
  const frames = [encodeHeader({}), encodeFrame([{ data: encodeRecord(change as unknown as BranchRecord) }])]
  await Bun.write(join(directory.branch, 'a.journal'), Buffer.concat(frames))
  const redactor = await loadRedactor(directory, readAgentSettings(undefined, undefined))
  expect(redactor.text('argument opening variable unmerged warehouse')).toBe(`${'[redacted] '.repeat(4)}warehouse`)
})

test('finds values of any size in the Raft log, and skips deletions and an interrupted write', async () => {
  const values = [30, 300, 70_000].map((length) => ({ text: 'a'.repeat(length) }))
  const key = 'secrets/shop/db-1'
  const bytes = encodeTransaction({
    id: { origin: 'a', counter: 1 },
    class: 'durable',
    author: { user: 'a', peer: 'a' },
    preconditions: [{ key, revision: 0 }],
    changes: [null, ...values, values[1]].map((value) => ({
      key,
      value: value ? Buffer.from(JSON.stringify(value)) : null,
    })),
  })
  await Bun.write(join(root, 'raft/db/00000001.segment'), bytes.subarray(0, -100))
  expect([...recentWrites(join(root, 'raft'), 'secrets/')]).toEqual(values)
})
