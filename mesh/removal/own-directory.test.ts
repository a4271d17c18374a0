import { afterEach, beforeEach, expect, test } from 'bun:test'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { hasRoot } from '../../test/lab/root.ts'
import { OwnDirectory } from './own-directory.ts'
import { removal } from './removal.ts'

let root: string
let own: OwnDirectory

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'removal-test-'))
  mkdirSync(join(root, 'own'))
  mkdirSync(join(root, 'others'))
  writeFileSync(join(root, 'others/kept'), 'x')
  own = new OwnDirectory(join(root, 'own'))
})

afterEach(() => rmSync(root, { recursive: true, force: true }))

function fill(directory: string): void {
  mkdirSync(join(directory, 'a/b'), { recursive: true })
  for (let i = 0; i < 300; i++) writeFileSync(join(directory, `a/b/file-${i}`), 'x')
  writeFileSync(Buffer.concat([Buffer.from(`${directory}/a/`), Buffer.from([0xff, 0x20, 0xfe])]), 'not UTF-8')
  symlinkSync(join(root, 'others'), join(directory, 'a/link'))
  symlinkSync('nowhere', join(directory, 'a/b/dangling'))
  mkdirSync(join(directory, 'a/closed'))
  // Only root, as which a node runs, can open such a folder.
  if (hasRoot) chmodSync(join(directory, 'a/closed'), 0)
}

const forms: [string, (path: string) => Promise<void>][] = [
  ['remove', (path) => own.remove(path)],
  ['removeSync', async (path) => own.removeSync(path)],
]

test.each(forms)('%s takes a tree with all that it holds, and follows no link', async (_, remove) => {
  fill(join(own.path, 'tree'))
  writeFileSync(join(own.path, 'beside'), 'x')
  await remove(join(own.path, 'tree'))
  expect(readdirSync(own.path)).toEqual(['beside'])
  await remove(join(own.path, 'tree'))
  await remove(join(own.path, 'tree/below'))
  symlinkSync(join(root, 'others'), join(own.path, 'link'))
  expect(await remove(join(own.path, 'link/kept')).catch(String)).toContain('links are not followed')
  await remove(join(own.path, 'link'))
  await remove(join(own.path, 'beside'))
  expect(readdirSync(own.path)).toEqual([])
  expect(readdirSync(join(root, 'others'))).toEqual(['kept'])
})

test.each(forms)('%s refuses what does not lie in the directory', async (_, remove) => {
  const outside = [join(root, 'others'), root, own.path, `${own.path}/.`, `${own.path}/../others`, `${own.path}2`]
  for (const path of [...outside, '', '.', 'others', '/', join(own.path, 'a/../../others/kept')]) {
    expect(await remove(path).catch(String)).toContain('is not inside')
  }
  expect(() => new OwnDirectory('')).toThrow('is not an absolute path')
  expect(readdirSync(join(root, 'others'))).toEqual(['kept'])
})

test('a directory behind a link is resolved once', async () => {
  const link = join(root, 'link')
  symlinkSync(own.path, link)
  const linked = new OwnDirectory(link)
  expect(linked.path).toBe(own.path)
  rmSync(link)
  symlinkSync(join(root, 'others'), link)
  writeFileSync(join(own.path, 'kept'), 'x')
  await linked.remove(join(link, 'kept'))
  expect(readdirSync(own.path)).toEqual([])
  expect(readdirSync(join(root, 'others'))).toEqual(['kept'])
})

test('folders deeper than a path can name', () => {
  const piece = 'd'.repeat(200)
  // Built from below: each holds the one before.
  for (let depth = 0; depth < 100; depth++) {
    mkdirSync(join(own.path, 'next'))
    writeFileSync(join(own.path, 'next/file'), 'x')
    if (depth > 0) renameSync(join(own.path, piece), join(own.path, 'next', piece))
    renameSync(join(own.path, 'next'), join(own.path, piece))
  }
  own.removeSync(join(own.path, piece))
  expect(readdirSync(own.path)).toEqual([])
})

test('a folder swapped for a link again and again leads nowhere', async () => {
  const tree = join(own.path, 'tree')
  for (let i = 0; i < 100; i++) mkdirSync(join(tree, `folder-${i}/a/b`), { recursive: true })
  const swapper = Bun.spawn(
    [
      'sh',
      '-c',
      'cd "$1"; echo; while mv folder-50 x && ln -s "$2" folder-50 && rm folder-50 && mv x folder-50; do :; done 2>&-',
      'sh',
      tree,
      join(root, 'others'),
    ],
    { stdout: 'pipe', stderr: 'ignore' },
  )
  await swapper.stdout.getReader().read()
  await own.remove(tree)
  await swapper.exited
  expect(existsSync(tree)).toBe(false)
  expect(readdirSync(join(root, 'others'))).toEqual(['kept'])
})

test('a file that is renamed between the listing and its removal is still removed', () => {
  const tree = join(own.path, 'tree')
  mkdirSync(tree)
  writeFileSync(join(tree, 'old'), '')
  const steps = removal(own.path, ['tree'])
  for (let step = steps.next(); !step.done;) {
    const remove = step.value.kind === 'folder' ? rmdirSync : unlinkSync
    const codes = step.value.paths.map((path) => {
      if (path.toString().endsWith('/old')) renameSync(path, join(tree, 'new'))
      try {
        return void remove(path)
      } catch (error) {
        return (error as NodeJS.ErrnoException).code
      }
    })
    step = steps.next(codes)
  }
  expect(existsSync(tree)).toBe(false)
})

/** In a mount namespace of its own, which ends with it. */
const mounting = `
mount --bind "$1/others" "$1/own/tree/a/bound"
mount --bind "$1/others/kept" "$1/own/tree/a/file"
mount -t tmpfs none "$1/own/tree/memory"
touch "$1/own/tree/memory/kept"
"$2" -e '
  import { OwnDirectory } from "${import.meta.dir}/own-directory.ts"
  const own = new OwnDirectory(process.argv[1] + "/own")
  const said = []
  for (const path of ["tree", "tree/a/bound/kept", "tree/memory/kept"]) {
    try { own.removeSync(own.path + "/" + path) } catch (error) { said.push(error.code) }
    await own.remove(own.path + "/" + path).catch((error) => said.push(error.code))
  }
  console.log(said.join())
' "$1"
ls "$1/own/tree/memory"`

testAsRoot('what is mounted stays, also of the same file system', async () => {
  for (const folder of ['a/bound', 'memory', 'c']) mkdirSync(join(own.path, 'tree', folder), { recursive: true })
  for (const file of ['a/file', 'a/other', 'c/other']) writeFileSync(join(own.path, 'tree', file), 'x')
  const command = [
    'unshare',
    '--mount',
    '--propagation',
    'private',
    'sh',
    '-ec',
    mounting,
    'sh',
    root,
    process.execPath,
  ]
  const child = Bun.spawnSync(command, { stdout: 'pipe', stderr: 'pipe' })
  expect(child.stderr.toString()).toBe('')
  expect(child.stdout.toString()).toBe('EBUSY,EBUSY,EBUSY,EBUSY,EBUSY,EBUSY\nkept\n')
  expect(readdirSync(join(root, 'others'))).toEqual(['kept'])
  expect(readdirSync(join(own.path, 'tree'), { recursive: true }).sort()).toEqual(['a', 'a/bound', 'a/file', 'memory'])
})
