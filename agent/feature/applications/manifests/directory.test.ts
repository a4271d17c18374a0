import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../../../test/lab/until.ts'
import { ManifestDirectory } from './directory.ts'

let root: string
let directory: ManifestDirectory
let changed: () => void
const at = (file: string) => join(root, 'manifests', file)
const createFolder = () => mkdirSync(at('a/b'), { recursive: true, mode: 0o700 })
const write = (file: string) => writeFileSync(at(file), 'text', { mode: 0o600 })

function renameInto(file: string) {
  write('../new')
  renameSync(at('../new'), at(file))
}

async function wasRenamed(name: string) {
  return directory.wasRenamed((await directory.list()).found.find(({ file }) => file === name)!)
}

/** Events arrive in order, so all earlier events have arrived afterwards. */
async function expectRenameIsSeen(file: string) {
  renameInto(file)
  await until(`the rename of ${file} is seen`, () => wasRenamed(file), 30_000)
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skein-manifests-'))
  createFolder()
  changed = () => {}
  directory = new ManifestDirectory(at('.'), undefined, () => changed())
  await directory.list()
})

afterEach(() => {
  directory.close()
  rmSync(root, { recursive: true })
})

test('a file does not count as renamed if a listing starts between its creation and its write', async () => {
  await new Promise((resolve) => {
    changed = () => {
      changed = () => {}
      resolve(directory.list())
    }
    write('app.yaml')
  })
  await expectRenameIsSeen('other.yaml')
  expect(await wasRenamed('app.yaml')).toBe(false)
}, 60_000)

test.each([
  ['removed', () => rmSync(at('a'), { recursive: true })],
  ['moved with its parent', () => renameSync(at('a'), at('c'))],
])(
  'a directory is watched again after it was %s and created again',
  async (_, remove) => {
    remove()
    createFolder()
    await expectRenameIsSeen('other.yaml')
    await directory.list()
    await expectRenameIsSeen('a/b/app.yaml')
  },
  60_000,
)
