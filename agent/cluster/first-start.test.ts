import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatToken, newToken } from '../../mesh/identity/token.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { assignmentOf } from '../feature/data/backup/test/assignment.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import { plannedStartMode, recordMembership } from './first-start.ts'
import { forgetNode, releaseConfiguration } from './node-record.ts'

const configDirectory = process.env.SKEIN_CONFIG_DIRECTORY
let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-first-start-'))
  process.env.SKEIN_CONFIG_DIRECTORY = join(root, 'etc')
})

afterEach(() => {
  process.env.SKEIN_CONFIG_DIRECTORY = configDirectory
  rmSync(root, { recursive: true, force: true })
})

const freshToken = () => formatToken(newToken('ab'.repeat(32), { members: [], rendezvous: [] }))

const optionsFor = (name: string, { token, configFile }: { token?: string; configFile?: string } = {}) => ({
  dataDirectory: join(root, name),
  configFile,
  join: { token, replace: false },
})

function fill(name: string, ...files: string[]): void {
  mkdirSync(join(root, name, 'identity'), { recursive: true })
  for (const file of files) writeFileSync(join(root, name, 'identity', file), '{}')
}

async function enter(options: ReturnType<typeof optionsFor>): Promise<void> {
  const directory = dataDirectoryAt(options.dataDirectory)
  fill(directory.root.slice(root.length), 'node.json', 'keyring.json', 'place.json')
  await recordMembership({ options, directory, assignment: assignmentOf('shop', 1, false), log: silentLogger })
}

test('an interrupted first start or join goes on', async () => {
  fill('a', 'node.json', 'keyring.json')
  expect(await plannedStartMode(optionsFor('a'))).toBe('creates')
  fill('b', 'node.json', 'place.json')
  expect(await plannedStartMode(optionsFor('b', { token: freshToken() }))).toBe('joins')
  await expect(plannedStartMode(optionsFor('b'))).rejects.toThrow('identity/keyring.json is missing')
})

test('a joined node without its disk neither creates a cluster nor joins again, unless it gets a new token', async () => {
  const token = freshToken()
  await enter(optionsFor('a', { token }))
  rmSync(join(root, 'a'), { recursive: true })
  for (const usual of [undefined, token, '/deleted/token-file']) {
    await expect(plannedStartMode(optionsFor('a', { token: usual }))).rejects.toThrow('held node shop of cluster home')
  }
  expect(await plannedStartMode(optionsFor('a', { token: freshToken() }))).toBe('joins')
  expect(await forgetNode(join(root, 'a'))).toBe(true)
  expect(await plannedStartMode(optionsFor('a'))).toBe('creates')
})

test('a directory is recognized under a link to it', async () => {
  mkdirSync(join(root, 'disk'))
  symlinkSync(join(root, 'disk'), join(root, 'link'))
  await enter(optionsFor('link'))
  rmSync(join(root, 'disk'), { recursive: true })
  for (const name of ['link', 'disk'])
    await expect(plannedStartMode(optionsFor(name))).rejects.toThrow('held node shop')
})

test('a configuration that leads elsewhere creates no cluster; a second node beside it and a move are fine', async () => {
  const configured = { configFile: '/etc/skein/config.yaml' }
  await enter(optionsFor('a', configured))
  await expect(plannedStartMode(optionsFor('typo', configured))).rejects.toThrow(`with its data in ${root}/a,`)
  expect(await plannedStartMode(optionsFor('second'))).toBe('creates')
  renameSync(join(root, 'a'), join(root, 'moved'))
  expect(await plannedStartMode(optionsFor('moved', configured))).toBe('resumes')
  await enter(optionsFor('moved', configured))
  await expect(plannedStartMode(optionsFor('typo', configured))).rejects.toThrow(`with its data in ${root}/moved,`)
  await releaseConfiguration(join(root, 'moved'))
  expect(await plannedStartMode(optionsFor('typo', configured))).toBe('creates')
})

test('--disable-worker is refused before the start for a former worker and for an edge node', async () => {
  const plan = (name: string) => plannedStartMode({ ...optionsFor(name), disablesWorker: true })
  await enter(optionsFor('peer'))
  expect(await plan('peer')).toBe('resumes')
  mkdirSync(join(root, 'peer/worker/pods'), { recursive: true })
  await expect(plan('peer')).rejects.toThrow('may still have pods')
  expect(await plannedStartMode(optionsFor('peer'))).toBe('resumes')
  fill('edge', 'node.json', 'place.json')
  writeFileSync(dataDirectoryAt(join(root, 'edge')).roster, '{}')
  await expect(plan('edge')).rejects.toThrow('an edge node only runs pods')
})
