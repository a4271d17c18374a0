import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { ContainerState } from '../model/state.ts'
import { PodLogs } from './pod-logs.ts'

let root: string
const open = (node: string) => new PodLogs(join(root, node), join(root, 'log'), silentLogger)
const pod = (name: string): Pod => ({ metadata: { namespace: 'default', name, uid: `uid-${name}` } })
const shown = () => readdirSync(join(root, 'log/containers')).sort()
const folders = () => readdirSync(join(root, 'log/pods')).sort()

/** As the runtime writes it. */
function run(folder: string, id: string): ContainerState {
  mkdirSync(join(folder, 'main'), { recursive: true })
  const logPath = join(folder, 'main/0.log')
  writeFileSync(logPath, id)
  return { id, name: 'main', logPath } as ContainerState
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-pod-logs-'))
})
afterEach(() => rmSync(root, { recursive: true }))

test("logs lie as the kubelet's, and go with their run and their pod", async () => {
  const logs = open('one')
  const [a, b] = ['a', 'b'].map((id) => run(logs.folderOf(pod('web')), id))
  logs.show(pod('web'), [a!, b!])
  expect([folders(), shown()]).toEqual([['default_web_uid-web'], ['web_default_main-a.log', 'web_default_main-b.log']])
  const path = join(root, 'log/pods/default_web_uid-web/main/0.log')
  expect(realpathSync(join(root, 'log/containers/web_default_main-b.log'))).toBe(realpathSync(path))
  logs.hide('a')
  expect(shown()).toEqual(['web_default_main-b.log'])
  await logs.remove('uid-web')
  expect([folders(), shown(), readdirSync(join(root, 'one'))]).toEqual([[], [], []])
})

test('what others have there is theirs', async () => {
  const [one, two] = [open('one'), open('two')]
  one.show(pod('web'), [run(one.folderOf(pod('web')), 'a')])
  two.show(pod('db'), [run(two.folderOf(pod('db')), 'b')])
  expect([...(await one.names()).keys()]).toEqual(['uid-web'])
  await one.remove('uid-db')
  await one.takeBack()
  expect([folders(), shown()]).toEqual([['default_db_uid-db'], ['db_default_main-b.log']])
  expect(readFileSync(join(root, 'one/default_web_uid-web/main/0.log'), 'utf8')).toBe('a')
  await two.takeBack()
  expect(readdirSync(join(root, 'log'))).toEqual([])
})

test('those of an older build are shown too, and found where the runtime has them', async () => {
  const before = run(join(root, 'one/default_old_uid-old'), 'a')
  const logs = open('one')
  logs.show(pod('old'), [before])
  expect(readFileSync(before.logPath, 'utf8')).toBe('a')
  expect(readFileSync(join(root, 'log/containers/old_default_main-a.log'), 'utf8')).toBe('a')
  expect(folders()).toEqual(['default_old_uid-old'])
  expect(logs.has(before.logPath)).toBe(true)
  await logs.remove('uid-old')
  expect([folders(), shown()]).toEqual([[], []])
})

test('without a place for them they stay with the node', async () => {
  writeFileSync(join(root, 'log'), 'in the way')
  const logs = open('one')
  const folder = logs.folderOf(pod('web'))
  expect(folder).toBe(join(realpathSync(root), 'one/default_web_uid-web'))
  logs.show(pod('web'), [run(folder, 'a')])
  await logs.remove('uid-web')
  expect(readdirSync(join(root, 'one'))).toEqual([])
})

test('pods begin and end after somebody has cleared the folder of links', async () => {
  const logs = open('one')
  const clear = () => rmSync(join(root, 'log/containers'), { recursive: true })
  clear()
  logs.show(pod('web'), [run(logs.folderOf(pod('web')), 'a')])
  expect(shown()).toEqual(['web_default_main-a.log'])
  clear()
  await logs.remove('uid-web')
  expect(folders()).toEqual([])
})
