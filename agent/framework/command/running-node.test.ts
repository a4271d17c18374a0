import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { messageOf } from '../../../test/lab/failure.ts'
import { adminCall } from '../admin-rpc.ts'
import { dataDirectoryAt } from '../data-directory.ts'
import { type NodeStatus, serveStatus } from '../status.ts'
import { askNode } from './running-node.ts'

const dataDir = mkdtempSync(join(tmpdir(), 'skein-command-'))
afterAll(() => rmSync(dataDir, { recursive: true }))

test('a command distinguishes a node that waits for its state from a stopped node', async () => {
  const failure = () => messageOf(askNode({ dataDir }, adminCall('any').returns<void>()))
  const { statusSocket } = dataDirectoryAt(dataDir)
  mkdirSync(dirname(statusSocket))
  const server = serveStatus(statusSocket, async () => ({ ready: false }) as NodeStatus)
  expect(await failure().finally(server.stop)).toContain('is not ready')
  expect(await failure()).toContain('no node is running')
})
