import '../../../test/lab/needs-root.ts'
import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

let root: string
let data: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-uninstall-'))
  data = join(root, 'data')
  fill(data, 'photos/one.jpg', 'notes')
})

afterEach(() => rmSync(root, { recursive: true, force: true }))

/** As Skein makes its folders. */
function fill(directory: string, ...files: string[]): void {
  for (const file of files) {
    mkdirSync(dirname(join(directory, file)), { recursive: true, mode: 0o700 })
    writeFileSync(join(directory, file), 'x')
  }
}

const files = (directory: string) =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(directory.length + 1))
    .sort()

/** In namespaces of its own, which end with it; `first` runs there before. */
function uninstall(flags: string[], first = ':') {
  const main = join(import.meta.dir, '../../main.ts')
  const place = ['--cgroup-root', '/skein-uninstall-test', '--container-runtime-endpoint', '/nowhere.sock']
  const command = ['unshare', '--net', '--mount', '--propagation', 'private', 'sh', '-ec', `${first}; exec "$@"`, 'sh']
  const child = Bun.spawnSync([...command, process.execPath, main, 'uninstall', ...flags, ...place], { cwd: data })
  return { exitCode: child.exitCode, out: child.stdout.toString(), err: child.stderr.toString() }
}

test('a directory where no node ever was is refused, and so is an empty name', () => {
  fill(data, 'images/others.tar', 'worker/storage/others/file')
  const before = files(data)
  expect(uninstall(['--data', '--data-dir', data])).toEqual({
    exitCode: 1,
    out: '',
    err: `skein: ${data} is not a node's data directory (it contains no key): nothing was removed\n`,
  })
  for (const name of ['', ' ']) {
    expect(uninstall(['--data', '--data-dir', name])).toEqual({
      exitCode: 2,
      out: '',
      err: 'skein: --data-dir is empty: give a path, or leave it out\n',
    })
  }
  expect(files(data)).toEqual(before)
}, 120_000)

const volume = 'worker/storage/pvc-0a1b2c3d-0000-4000-8000-0123456789ab'

test("of a node's directory only what is the node's goes; volumes go when it is said", () => {
  const own = [
    'identity/node.json',
    'operations/CORESTORE',
    'view/view.sqlite',
    'worker/logs/a/b',
    'worker/pods/u/f',
    'run/x',
    'addons/sodium-native-732185e119cd56ab.node',
  ]
  const certificate = 'worker/certs.d/registry.test/ca.crt'
  fill(data, ...own, 'images/image.tar', `${volume}/people/file`, 'worker/storage/by-hand/file', certificate)
  const trashed = 'worker/storage/.trash/pvc-1/data/file'
  const fence = volume.replace('pvc-', '.converting-pvc-')
  fill(data, trashed, fence)
  fill(root, 'share/image.tar', 'elsewhere/file')
  mkdirSync(join(data, 'images/share'))
  mkdirSync(join(data, 'network'))
  writeFileSync(join(data, 'network/plan.txt'), 'x')
  symlinkSync(join(root, 'elsewhere'), join(data, 'worker/pods/u/link'))
  const share = `mount --bind "${root}/share" "${data}/images/share"`
  const first = uninstall(['--data', '--data-dir', data], share)
  expect({ ...first, err: '' }).toEqual({
    exitCode: 0,
    err: '',
    out: expect.stringMatching(new RegExp(`${data}/${volume}  [\\d.]+ k?B\n`)),
  })
  expect(first.out).toContain(`${data}/images/share is mounted: it is kept`)
  expect(first.out).toContain(`${data}/worker/storage is kept: by-hand in it is not Skein's`)
  expect(first.out).toContain(`${data}/network is kept: other users have access to it`)
  expect(first.out).toContain(`${data} is kept: notes, photos in it are not Skein's`)
  expect(first.out).toContain(`${data}/worker/certs.d is kept: registry.test in it is not Skein's`)
  const others = ['network/plan.txt', 'notes', 'photos/one.jpg', certificate, 'worker/storage/by-hand/file']
  expect(files(data)).toEqual([...others, trashed, fence, `${volume}/people/file`].sort())
  expect(files(root)).toContain('share/image.tar')
  expect(files(root)).toContain('elsewhere/file')
  const second = uninstall(['--data', '--volumes', '--data-dir', data])
  expect(second.out).toStartWith(`deleting these volumes:\n  ${data}/${volume}`)
  expect(files(data)).toEqual(others)
}, 120_000)

test('a directory behind a link is emptied, and the link leads to it still', () => {
  rmSync(data, { recursive: true })
  fill(data, 'identity/node.json', 'worker/pods/u/f')
  symlinkSync(data, join(root, 'link'))
  expect(uninstall(['--data', '--data-dir', join(root, 'link')])).toMatchObject({ exitCode: 0, out: '' })
  expect(readdirSync(join(root, 'link'))).toEqual([])
  fill(data, 'identity/node.json')
  expect(uninstall(['--data', '--data-dir', data])).toMatchObject({ exitCode: 0, out: '' })
  expect(existsSync(data)).toBe(false)
}, 120_000)

test('the replicated volumes on a second disk are kept, and are not listed as deleted', () => {
  const second = join(root, 'second')
  fill(second, '.images/pvc-1.1/image')
  fill(data, 'identity/node.json', `${volume}/file`)
  symlinkSync(`${second}/./.images`, join(data, 'worker/storage/.images'))
  for (const flags of [['--data'], ['--data', '--volumes']]) {
    const { exitCode, out } = uninstall([...flags, '--data-dir', data])
    expect([exitCode, files(second)]).toEqual([0, ['.images/pvc-1.1/image']])
    expect(out).toContain(`${second}/.images is kept`)
    expect(out).not.toContain('storage/.images')
  }
  expect(existsSync(join(data, 'worker'))).toBe(false)
}, 120_000)
