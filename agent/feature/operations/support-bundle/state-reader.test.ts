import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compactStorageLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { put } from '../../../../mesh/store/test/put.ts'
import { type FixtureNode, openNode } from '../../../../test/fixtures/release-0.1/node.ts'
import { checksumsBelow } from '../../../../test/lab/file-checksums.ts'
import { AdminRegistry, handle } from '../../../framework/admin-rpc.ts'
import { serveAdmin } from '../../../framework/admin-socket/server.ts'
import { readAgentSettings } from './agent-settings.ts'
import { clusterReport } from './cluster-report.ts'
import { entryPage } from './entry-page.ts'
import { loadRedactor } from './known-secrets.ts'
import { entriesCall } from './rpc.ts'
import { StateReader } from './state-reader.ts'

setDefaultTimeout(120_000)

const names = Array.from({ length: 300 }, (_, index) => `pod-${1000 + index}`)
let node: FixtureNode

beforeEach(async () => {
  node = await openNode(mkdtempSync(join(tmpdir(), 'skein-state-')))
  const write = (key: string, object: object) => node.store.commit(put(`registry/core/${key}`, JSON.stringify(object)))
  await write('events/a/b', { message: 'refused swordfish' })
  await node.store.past.flush()
  await node.log.raiseFeatureLevel(compactStorageLevel)
  await write('secrets/a/b', { data: { password: btoa('swordfish') } })
  // The first page ends at the limit of bytes, and the second at the limit of entries.
  const padding = (index: number) => 'x'.repeat(index < 3 ? 600_000 : 0)
  await Promise.all(
    names.map((name, index) => write(`pods/a/${name}`, { metadata: { name }, padding: padding(index) })),
  )
})
afterEach(() => rmSync(node.directory.root, { recursive: true }))

async function collect() {
  const state = new StateReader(node.directory)
  const redactor = await loadRedactor(node.directory, readAgentSettings(undefined, undefined), state)
  const { files, notes } = await clusterReport(state, redactor)
  return { redactor, notes, pods: JSON.parse(files['pods.json']!), events: JSON.parse(files['events.json']!) }
}

const complete = { notes: [], pods: names.map((name) => ({ name })), events: [{ message: 'refused [redacted]' }] }

test('a running agent supplies the state', async () => {
  const { run, adminSocket, nodeKey } = node.directory
  mkdirSync(run)
  // Without this key the files cannot be opened.
  rmSync(nodeKey)
  const handler = handle(entriesCall, ({ prefix, from }) => entryPage(node.store, prefix, from))
  const server = serveAdmin(adminSocket, new AdminRegistry([handler]))
  expect(await collect().finally(server.stop).finally(node.close)).toMatchObject(complete)
})

test('the state is read while an agent that does not respond has the log locked', async () => {
  expect(await collect().finally(node.close)).toMatchObject(complete)
})

test('reading the files within the agent keeps its lock on the view', async () => {
  await collect()
  // Without the lock, an operator's sqlite3 deletes the write-ahead log when it exits. Other threads may close files meanwhile.
  const infoOf = (fd: string) => readFile(`/proc/self/fdinfo/${fd}`, 'utf8').catch(() => '')
  const infos = await Promise.all((await readdir('/proc/self/fdinfo')).map(infoOf))
  await node.close()
  expect(infos.join('')).toMatch(new RegExp(`POSIX.*:${statSync(node.directory.view).ino} `))
})

test('the files of a stopped node stay unchanged, and the copy of an interrupted command is removed', async () => {
  await node.close()
  const { root, stateCopy } = node.directory
  const before = checksumsBelow(root)
  await Bun.write(join(stateCopy, 'operations/db/99999999.segment'), 'left behind')
  expect(await collect()).toMatchObject(complete)
  expect(checksumsBelow(root)).toEqual(before)
})

test('with a damaged log, messages are omitted and the values that can be found are redacted', async () => {
  await node.close()
  writeFileSync(join(node.directory.operationsLog, 'db/MANIFEST'), 'damaged')
  const { redactor, events, notes } = await collect()
  expect([redactor.isComplete, redactor.text('swordfish'), events]).toEqual([false, '[redacted]', [{}]])
  expect(notes.join()).toContain('pods.json is incomplete')
  expect(existsSync(node.directory.stateCopy)).toBe(false)
})

test('an edge node says that it has no cluster state', async () => {
  await node.close()
  for (const file of [node.directory.view, node.directory.keyring]) rmSync(file)
  expect((await collect()).notes[0]).toContain('this node has no cluster state')
})
