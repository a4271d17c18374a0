/** The real clients of Go and npm ask a stand-in on loopback. Debian's client, which needs Debian's keys, has its own tests. */

import { afterAll, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { DebianPackage, PackageName } from '../debian/package.ts'
import { goToolchain } from '../payload/go-toolchain.ts'
import { checkLock, type LockCheck } from './check.ts'
import { type Lock, type ProgramName, packageKey, parseLock, programNames, readLock } from './lock-file.ts'
import { lockedVersion } from './programs.ts'
import { withVersions } from './update.ts'

const lock: Lock = { ...readLock(), reasons: [] }
const lockWith = (line: string): Lock => ({ ...lock, reasons: parseLock(line).reasons })
const locked = (name: ProgramName): string => lockedVersion(lock, name)
const later = (name: ProgramName, by = 1): string => locked(name).replace(/\d+$/, (patch) => `${Number(patch) + by}`)
const nextMinor = (name: ProgramName): string => locked(name).replace(/(\d+)\.\d+$/, (_, minor) => `${+minor + 1}.0`)

/** The versions of a program or Debian package, or an HTTP status. By default there is only the locked version. */
let published: Record<string, string[] | number> = {}
beforeEach(() => {
  published = {}
})

const registry = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  fetch(request) {
    const [path = '', file] = new URL(request.url).pathname.slice(1).split('/@v/')
    const name = programNames.find((each) => path.includes(each.replace('-plugins', '')))
    const versions = name ? (published[name] ?? [locked(name)]) : 404
    if (typeof versions === 'number') return new Response('not available', { status: versions })
    if (name === 'bun' || name === 'moment-timezone') {
      const manifests = Object.fromEntries(versions.map((version) => [version, { name: path, version, dist: {} }]))
      return Response.json({ name: path, 'dist-tags': { latest: versions.at(-1) }, versions: manifests })
    }
    if (file === 'list') return new Response(versions.map((version) => `v${version}\n`).join(''))
    if (file?.endsWith('.info')) return Response.json({ Version: file.slice(0, -'.info'.length) })
    return new Response(`module ${path}\n`, { status: file ? 200 : 404 })
  },
})
const scratch = mkdtempSync(join(tmpdir(), 'skein-lock-check-'))
afterAll(async () => {
  await registry.stop(true)
  rmSync(scratch, { recursive: true })
})
const variables = {
  GOPROXY: registry.url.origin,
  GONOPROXY: 'none',
  GOSUMDB: 'off',
  GOMODCACHE: scratch,
  NPM_CONFIG_REGISTRY: registry.url.href,
  BUN_CONFIG_REGISTRY: registry.url.href,
}
goToolchain()

function askDebian(wanted: PackageName[]): DebianPackage[] {
  return wanted.map((each) => {
    const found = lock.debian.find((other) => packageKey(other) === packageKey(each))!
    const versions = published[each.name] ?? [found.version]
    if (typeof versions === 'number') throw new Error(`status ${versions}`)
    return { ...found, version: versions.at(-1)! }
  })
}

const check = (some: Lock = lock): Promise<LockCheck> => checkLock(some, { variables, askDebian })

test('pre-releases do not count, nor do newer minor releases of a program that follows a branch', async () => {
  for (const name of ['containerd', 'runc', 'kubectl', 'helm'] as const)
    published[name] = [locked(name), `${later(name)}-rc.1`, nextMinor(name)]
  for (const name of ['restic', 'bun'] as const) published[name] = [locked(name), `${nextMinor(name)}-rc.1`]
  const { state, blockers, text } = await check()
  expect([state, blockers]).toEqual(['current', []])
  expect(text.match(/ current$/gm)).toHaveLength(9)
})

test('a newer minor release blocks a release if the program has no maintained branches', async () => {
  const names = programNames.filter((name) => ['bun', 'restic', 'containernetworking-plugins'].includes(name))
  expect(names).toHaveLength(3)
  for (const name of names) published[name] = [locked(name), later(name), nextMinor(name)]
  expect((await check()).blockers).toEqual(
    names.map((name) => expect.stringContaining(`update ${name} to ${nextMinor(name)}`)),
  )
})

test('a reason for a locked version that the registry lacks does not hide a newer minor release', async () => {
  published.restic = ['0.0.1', nextMinor('restic')]
  const { blockers } = await check(lockWith(`keep restic ${locked('restic')} ${locked('restic')} Checked.`))
  expect(blockers).toEqual([expect.stringContaining(`update restic to ${nextMinor('restic')}`)])
})

test('a newer patch release of each program blocks a release', async () => {
  for (const name of programNames) published[name] = [locked(name), later(name), later(name, 10)]
  const { state, blockers } = await check()
  expect(state).toBe('outdated')
  expect(blockers).toEqual(programNames.map((name) => expect.stringContaining(`update ${name} to ${later(name, 10)}`)))
})

test('a reason excuses only its program, and only up to the version that it names', async () => {
  const kept = lockWith(`keep runc ${locked('runc')} ${later('runc')} It breaks exec.`)
  published.runc = [locked('runc'), later('runc')]
  expect(await check(kept)).toEqual({ state: 'current', blockers: [], text: expect.stringContaining('breaks exec') })
  published.runc.push(later('runc', 2))
  published.kubectl = [later('kubectl')]
  expect((await check(kept)).blockers).toEqual([expect.stringContaining('runc'), expect.stringContaining('kubectl')])
})

test('a registry that cannot be asked blocks a release, even with a reason', async () => {
  published = { runc: 403, restic: [], haproxy: 503, bun: 404 }
  const names = Object.keys(published) as ProgramName[]
  const { state, blockers } = await check(
    lockWith(names.map((name) => `keep ${name} ${locked(name)} 9 No.`).join('\n')),
  )
  expect(state).toBe('unknown')
  expect(blockers).toEqual(names.map((name) => expect.stringContaining(`cannot ask the registry about ${name}`)))
})

test('a list without the locked version proves nothing, and needs a reason', async () => {
  published.restic = ['0.0.1']
  expect(await check()).toMatchObject({ state: 'unknown', blockers: [expect.stringContaining('does not list restic')] })
  expect((await check(lockWith(`keep restic ${locked('restic')} ${locked('restic')} Checked.`))).state).toBe('current')
})

test('another Debian package is reported, but does not block the gate', async () => {
  published.nftables = ['99']
  expect(await check()).toEqual({
    state: 'outdated',
    blockers: [],
    text: expect.stringMatching(/^nftables: .* -> 99$/m),
  })
})

test('scripts/lock keeps an excused package, and drops the reason when it takes a newer one', () => {
  const kept = lockWith(`keep haproxy ${locked('haproxy')} ${later('haproxy')} It crashes.`)
  published.haproxy = [later('haproxy')]
  expect(withVersions(kept, kept.others, askDebian(kept.debian))).toEqual(kept)
  published.haproxy = [later('haproxy', 2)]
  const updated = withVersions(kept, kept.others, askDebian(kept.debian))
  expect([lockedVersion(updated, 'haproxy'), updated.reasons]).toEqual([later('haproxy', 2), []])
})

test.each(['keep runc 1.0.0 1.0.1', 'keep runc 1.0.0 It breaks.', 'keep crun 1.0.0 1.0.1 It breaks.'])(
  '"%s" is an error',
  (line) => expect(() => parseLock(line)).toThrow('line 1 of scripts/inputs.lock must be'),
)

test.each([
  ['main.ts', '--check', 2, 'cannot ask the registry about haproxy'],
  ['../testing/main.ts', '--release', 1, '0 passed, 2 failed'],
])('%s %s prints the table and fails', async (script, flag, status, line) => {
  published.runc = [later('runc', 100)]
  // Without a repository, a gate that ignored the result could not start its tests.
  const env = { ...process.env, ...variables, SKEIN_DEBIAN_MIRROR: registry.url.href, GIT_DIR: scratch }
  const child = Bun.spawn([process.execPath, join(import.meta.dir, script), flag], { env })
  const output = await child.stdout.text()
  expect(output).toMatch(/^runc .* OUTDATED$/m)
  expect(output).toContain(line)
  expect(await child.exited).toBe(status)
})
