import { expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { PodLogs } from '../log/pod-logs.ts'
import type { ContainerState } from '../model/state.ts'
import { removeContainerFiles } from './container-cleanup.ts'
import type { WorkerContext } from './context/worker-context.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-container-traces-'))
const logDirectory = join(root, 'pods')
const logs = new PodLogs(join(root, 'own'), root, silentLogger)
const parts = { logs, volumes: { directoryOf: (uid: string) => join(root, 'volumes', uid) } } as WorkerContext
const pod = { metadata: { name: 'web', namespace: 'default', uid: 'u1' }, spec: { containers: [] } }
const run = (name: string, attempt: number) =>
  ({ name, attempt, logPath: join(logDirectory, 'default_web_u1', name, `${attempt}.log`) }) as ContainerState

test('of a run its own log goes, and what was rotated of it', async () => {
  const main = run('main', 1)
  const folder = dirname(main.logPath)
  mkdirSync(folder, { recursive: true })
  for (const name of ['0.log', '1.log', '1.log.20260102-030405', '10.log']) writeFileSync(join(folder, name), '')
  await removeContainerFiles(parts, pod, main)
  expect(readdirSync(folder).sort()).toEqual(['0.log', '10.log'])
})

test('one that was made and never started has no folder for its log', async () => {
  await removeContainerFiles(parts, pod, run('second', 0))
  expect(readdirSync(join(logDirectory, 'default_web_u1'))).toEqual(['main'])
  rmSync(root, { recursive: true })
})
