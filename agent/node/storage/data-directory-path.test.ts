import { afterEach, beforeEach, expect, test } from 'bun:test'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type DataDirectory, dataDirectoryAt } from '../../framework/data-directory.ts'
import { linkFormerPath, rememberName } from './data-directory-path.ts'

let root: string
let former: DataDirectory
let moved: DataDirectory
const fileIn = ({ volumes }: DataDirectory) => join(volumes, 'imported/orders')

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skein-moved-'))
  former = dataDirectoryAt(join(root, 'former'))
  moved = dataDirectoryAt(join(root, 'moved'))
  for (const path of [former.run, join(former.volumes, 'imported')]) mkdirSync(path, { recursive: true })
  writeFileSync(fileIn(former), '42')
  await rememberName(former)
})
afterEach(() => rmSync(root, { recursive: true }))

test.each(['root', 'worker'] as const)(
  "a PV's path leads to a moved data directory, by a link at its %s",
  async (part) => {
    expect(await linkFormerPath(former)).toBeUndefined()
    renameSync(former.root, moved.root)
    if (part === 'worker') mkdirSync(former.root)
    expect(await linkFormerPath(moved)).toBe(former[part])
    expect(readFileSync(fileIn(former), 'utf8')).toBe('42')
    expect(await linkFormerPath(moved)).toBeUndefined()
  },
)

test('a copy is refused while the original is still there', async () => {
  cpSync(former.root, moved.root, { recursive: true })
  await expect(linkFormerPath(moved)).rejects.toThrow(`rename ${former.worker}`)
  renameSync(former.worker, `${former.worker}.old`)
  await linkFormerPath(moved)
  writeFileSync(fileIn(former), '43')
  expect(readFileSync(fileIn(moved), 'utf8')).toBe('43')
})

test('a node without volumes leaves no link', async () => {
  rmSync(join(former.volumes, 'imported'), { recursive: true })
  renameSync(former.root, moved.root)
  await linkFormerPath(moved)
  expect(existsSync(former.root)).toBe(false)
})
