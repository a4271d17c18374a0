import '../../../../test/lab/needs-root.ts'
import { afterEach, beforeEach, expect, test } from 'bun:test'
import { chmodSync, lstatSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { applyFsGroup } from './fs-group.ts'

let root: string
let volume: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-group-'))
  volume = join(root, 'volume')
  mkdirSync(join(volume, 'a/b'), { recursive: true })
  for (const [name, mode] of [
    ['top', 0o600],
    ['a/b/deep', 0o755],
  ] as const) {
    writeFileSync(join(volume, name), '')
    chmodSync(join(volume, name), mode)
  }
  writeFileSync(join(root, 'outside'), '', { mode: 0o600 })
  symlinkSync('../outside', join(volume, 'link'))
})
afterEach(() => rmSync(root, { recursive: true }))

const seen = (name: string) => {
  const { gid, mode } = lstatSync(join(volume, name))
  return [gid, (mode & 0o7777).toString(8)]
}

test('a group may read and write all of a volume, and what is made there is its own; what links lead to is not', async () => {
  await applyFsGroup(volume, 3000)
  expect([seen('.'), seen('a/b')]).toEqual([
    [3000, '2775'],
    [3000, '2775'],
  ])
  expect([seen('top'), seen('a/b/deep'), seen('link')[0]]).toEqual([[3000, '660'], [3000, '775'], 3000])
  expect(statSync(join(root, 'outside'))).toMatchObject({ gid: 0 })
  expect(statSync(join(root, 'outside')).mode & 0o777).toBe(0o600)
})

test('where the root is right already, all of it counts as right if the pod says so', async () => {
  await applyFsGroup(volume, 3000, 'OnRootMismatch')
  writeFileSync(join(volume, 'later'), '', { mode: 0o600 })
  await applyFsGroup(volume, 3000, 'OnRootMismatch')
  expect(seen('later')).toEqual([3000, '600'])
  await applyFsGroup(volume, 3000, 'Always')
  expect(seen('later')).toEqual([3000, '660'])
  await applyFsGroup(volume, 3001, 'OnRootMismatch')
  expect(seen('later')[0]).toBe(3001)
})
