import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { testAsRoot } from '../../../../test/lab/as-root.ts'
import { AuditFiles } from './audit-files.ts'
import { caughtUp, ownEvents, type TimedLine } from './own-events.ts'

let directory: string
let files: AuditFiles

const filesOf = (room: object = {}) =>
  new AuditFiles(directory, { maxBytes: 1000, maxBackups: 2, maxAgeDays: 0, ...room }, silentLogger)

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-audit-'))
  files = filesOf()
})
afterEach(async () => {
  await files.stop()
  rmSync(directory, { recursive: true, force: true })
})

/** Some 100 bytes. */
const event = (second: number, more: object = {}) =>
  JSON.stringify({ ...more, stageTimestamp: new Date(second * 1000).toISOString(), filler: 'x'.repeat(50) })

const secondOf = ({ time }: TimedLine) => Date.parse(time) / 1000

async function read(query: object = {}): Promise<number[]> {
  const found = await Array.fromAsync(ownEvents(files, query, new AbortController().signal))
  return found.map((one) => secondOf(one as TimedLine))
}

test('files have a size, are so many, and are read by root alone', async () => {
  for (let second = 0; second < 50; second++) expect(await files.write(event(second))).toBe(true)
  await files.stop()
  const names = readdirSync(directory).sort()
  expect(names).toHaveLength(4)
  expect(names.slice(2)).toEqual(['audit.log', 'retained.log'])
  for (const name of names) {
    const { size, mode } = statSync(join(directory, name))
    expect(size).toBeLessThanOrEqual(1000)
    expect(mode & 0o777).toBe(0o600)
  }
  const seconds = await read()
  expect(seconds).toEqual(Array.from(seconds, (_, index) => 50 - seconds.length + index))
})

test('a file that is too old goes at the next rotation', async () => {
  files = filesOf({ maxAgeDays: 1 })
  for (let second = 0; second < 12; second++) await files.write(event(second))
  const [old] = readdirSync(directory).sort()
  utimesSync(join(directory, old!), 0, 0)
  for (let second = 12; second < 24; second++) await files.write(event(second))
  await files.stop()
  expect(readdirSync(directory)).not.toContain(old)
})

test("a flood displaces neither an administrator's events nor another tenant's, also with many ServiceAccounts", async () => {
  files = filesOf({ maxBytes: 4000 })
  files.isAdministrator = ({ name }) => name === 'alice'
  const write = (second: number, username: string) =>
    files.write(event(second, { user: { username, groups: ['a"b'] } }))
  await write(0, 'bob')
  for (let second = 1; second <= 5; second++) await write(second, 'alice')
  for (let second = 6; second < 200; second++) await write(second, `system:serviceaccount:noisy:a${second}`)
  await files.stop()
  expect([await read({ user: 'bob' }), await read({ user: 'alice' })]).toEqual([[0], [1, 2, 3, 4, 5]])
  expect(files.warnings.map(({ subject }) => subject)).toEqual(['system:serviceaccount:noisy'])
})

test('half a line of a node that was killed does not spoil the next', async () => {
  writeFileSync(join(directory, 'audit.log'), `${event(1)}\n${event(2).slice(0, 40)}`)
  await files.write(event(3))
  expect(await read()).toEqual([1, 3])
})

test('a node that starts again goes on in the same file', async () => {
  await files.write(event(1))
  await files.stop()
  files = filesOf()
  await files.write(event(2))
  expect(await read()).toEqual([1, 2])
})

test('events are asked for by time, user and namespace', async () => {
  await files.write(event(1, { user: { username: 'ann' }, objectRef: { namespace: 'shop' } }))
  await files.write(event(2, { user: { username: 'bob' }, impersonatedUser: { username: 'ann' } }))
  await files.write('this is no event')
  await files.write(event(3, { user: { username: 'bob' }, objectRef: { namespace: 'shop' } }))
  expect(await read({ user: 'ann' })).toEqual([1, 2])
  expect(await read({ namespace: 'shop' })).toEqual([1, 3])
  expect(await read({ since: new Date(2000).toISOString() })).toEqual([2, 3])
})

test('who follows gets all that is written, also through rotations', async () => {
  await files.write(event(0))
  const over = new AbortController()
  const following = ownEvents(files, { follow: true }, over.signal)
  expect(secondOf((await following.next()).value as TimedLine)).toBe(0)
  expect((await following.next()).value).toBe(caughtUp)
  const writing = (async () => {
    for (let second = 1; second <= 25; second++) await files.write(event(second))
  })()
  for (let second = 1; second <= 25; second++) {
    expect(secondOf((await following.next()).value as TimedLine)).toBe(second)
  }
  await writing
  const last = following.next()
  over.abort()
  await files.write(event(26))
  expect((await last).done).toBe(true)
})

testAsRoot('on a full disk requests go on, what is missing is counted, and no line is cut', async () => {
  const mount = (...words: string[]) => expect(Bun.spawnSync(words).exitCode).toBe(0)
  mount('mount', '-t', 'tmpfs', '-o', 'size=16k,mode=0700', 'tmpfs', directory)
  try {
    files = filesOf({ maxBytes: 1e6 })
    const results: boolean[] = []
    for (let second = 0; second < 200; second++) results.push(await files.write(event(second)))
    const written = results.filter(Boolean).length
    expect(written).toBeLessThan(200)
    expect(files.warnings[0]?.text).toContain(`lacks ${200 - written} events`)
    const text = readFileSync(join(directory, 'audit.log'), 'utf8')
    expect(text.trim().split('\n')).toHaveLength(written)
    expect(text).toEndWith('}\n')
    mount('mount', '-o', 'remount,size=1m', directory)
    expect(await files.write(event(200))).toBe(true)
    expect(files.warnings).toEqual([])
    expect((await read()).at(-1)).toBe(200)
  } finally {
    await files.stop()
    mount('umount', directory)
  }
})
