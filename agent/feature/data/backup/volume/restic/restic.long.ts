/** The bundled restic, with a repository in memory. */
import '../../../../../../test/lab/needs-root.ts'
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { silentLogger as log } from '../../../../../../mesh/logger/logger.ts'
import { linkPayload } from '../../../../../../test/lab/linked-payload.ts'
import { openPayload } from '../../../../../payload/payload.ts'
import { unpackRestic } from '../../../../../payload/restic-program.ts'
import { outcomeText } from '../command/text.ts'
import { download } from '../disk/download.ts'
import type { RepositoryFiles } from './files.ts'
import { Overlay } from './overlay.ts'
import { findIncomplete } from './repair.ts'
import { Restic } from './restic.ts'
import { backUpFolder } from './snapshots.ts'

setDefaultTimeout(120_000)
const scratch = mkdtempSync(join(tmpdir(), 'skein-restic-'))
afterAll(() => rmSync(scratch, { recursive: true }))

function folder(name: string): string {
  const path = join(scratch, name)
  mkdirSync(path, { recursive: true })
  return path
}

const payload = await openPayload({ directory: await linkPayload(join(scratch, 'payload')), log })
const directory = folder('workspace')
const program = await unpackRestic(payload, join(directory, 'program'))
const { signal } = new AbortController()
const restic = new Restic({
  nodeName: 'node',
  program: async () => program,
  password: () => 'password',
  directory,
  socketDirectory: folder('sockets'),
  signal,
})
const files = new Overlay({ list: async () => [], sizeOf: async () => undefined } as unknown as RepositoryFiles)
await restic.run(files, ['init'])
writeFileSync(join(folder('source/volume'), 'orders'), 'monday')
const { output } = await restic.run(files, ['backup', 'volume'], { cwd: folder('source') })
const id: string = JSON.parse(output).snapshot_id

test('a restore into a long path leaves only the volume there, and fills the usual cache', async () => {
  const target = folder('long'.repeat(50))
  rmSync(join(directory, 'cache'), { recursive: true })
  // `download` copies the object's own properties.
  const readable = { list: files.list.bind(files), sizeOf: files.sizeOf.bind(files), read: files.read.bind(files) }
  const backup = { id, files: readable as RepositoryFiles }
  await download(restic, backup, { target, limit: new RateLimit(() => 1e9), progress() {}, signal })
  expect(readdirSync(target, { recursive: true }).sort()).toEqual(['volume', 'volume/orders'])
  expect(readFileSync(join(target, 'volume/orders'), 'utf8')).toBe('monday')
  expect(existsSync(join(directory, 'cache'))).toBe(true)
})

test.each([
  ['absolute', join(scratch, 'outside')],
  ['relative', '../outside'],
])('a confined restic cannot write through a link that leaves its root (%s)', async (name, destination) => {
  const [root, outside] = [folder(name), folder('outside')]
  const inside = folder(join(name, join('/', destination)))
  symlinkSync(destination, join(root, 'link'))
  await restic.run(files, ['restore', '--no-lock', '--target=/link/restored', id], { root })
  expect([readdirSync(outside), readdirSync(inside)]).toEqual([[], ['restored']])
})

test('an unreadable snapshot counts as incomplete', async () => {
  const damaged = new Overlay(files)
  const content = new Uint8Array(200)
  const name = Bun.CryptoHasher.hash('sha256', content, 'hex')
  await damaged.write(`snapshots/${name}`, content)
  expect(await findIncomplete(restic, damaged)).toEqual([name])
  expect([...damaged.removed]).toEqual([])
})

test('a backup names the directory whose path is too long to be read', async () => {
  const [cwd, name] = [folder('deep/volume/cache'), 'd'.repeat(250)]
  Bun.spawnSync(['sh', '-ec', `for i in $(seq 20); do mkdir ${name}; cd -P ${name}; done`], { cwd })
  const tree = openSync(folder('deep'), 'r')
  const backup = await backUpFolder(restic, new Overlay(files), { tree, folder: 'volume', nowMs: 0, flags: [] })
  closeSync(tree)
  Bun.spawnSync(['rm', '-r', cwd])
  const text = outcomeText({ claim: 'shop/data', backup: { ...backup, consistency: 'inconsistent' } }, 'backed up')
  expect(text).toMatch(/could not be read.*\n {2}"cache\/d+\.\.\.d+"$/)
})
