import { afterEach, beforeEach, expect, test } from 'bun:test'
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packedToken, tokenTail } from '../../../../payload/packed-token.ts'
import { healthy, requestTrial, script, standIn } from '../test/stand-in.ts'
import { isStored, measureExecutable, stampOf, storedPath } from './executables.ts'
import { startArguments } from './process.ts'
import { reportRefusal } from './refusal.ts'
import { readState, type Trial } from './state.ts'
import { runTrial, type SupervisorOptions } from './supervisor.ts'
import { lockTrial } from './trial-lock.ts'

let disk: string
let options: SupervisorOptions
const old = script('good')

beforeEach(() => {
  disk = mkdtempSync(join(tmpdir(), 'skein-trial-'))
  options = standIn(disk)
  writeFileSync(options.installed, old, { mode: 0o750 })
})
afterEach(() => rmSync(disk, { recursive: true }))

function request(text = script('good')): Promise<Trial> {
  writeFileSync(join(disk, 'source'), text)
  return requestTrial(options, join(disk, 'source'))
}

const isUnchanged = () => readFileSync(options.installed, 'utf8') === old

async function expectRollback(reason: string): Promise<void> {
  const { trial, failure } = await readState(options.folder)
  expect([trial, failure?.reason, isUnchanged()]).toEqual([undefined, expect.stringContaining(reason), true])
}

test('a healthy candidate is installed with the mode and the packed token of the old file', async () => {
  appendFileSync(options.installed, tokenTail('token'))
  const trial = await request()
  await runTrial(trial, options)
  expect(await measureExecutable(options.installed)).toEqual(trial.candidate)
  expect([statSync(options.installed).mode & 0o777, packedToken(options.installed)?.text]).toEqual([0o750, 'token'])
  const { previous } = await readState(options.folder)
  expect(packedToken(storedPath(options.folder, previous!))).toBeUndefined()
})

test.each([
  ['exits', 'exited with status 78', script('exits')],
  ['hangs and ignores SIGTERM', 'does not respond', script('hangs')],
  ['cannot be executed', 'ENOENT', '#!/no/such/interpreter\n'],
])('a candidate that %s is not installed', async (_, reason, text) => {
  await runTrial(await request(text), options)
  await expectRollback(reason)
})

test('the reason for a refusal replaces the exit status', async () => {
  const trial = await request(script('exits'))
  await reportRefusal(options.folder, 'it skips a release', () => void runTrial(trial, options))
  await expectRollback('it skips a release')
})

test('a check that begins to fail rejects the candidate, unless it failed before', async () => {
  const failures = [{ check: 'pod-to-pod', message: '', remedy: '' }]
  let reads = 0
  const readHealth = async () => (reads++ === 0 ? healthy : { ...healthy, failures })
  const trial = { ...(await request()), timeoutMs: 0 }
  await runTrial(trial, { ...options, readHealth })
  await expectRollback('pod-to-pod')
  await runTrial({ ...trial, tolerated: ['pod-to-pod/'] }, { ...options, readHealth })
  expect(isUnchanged()).toBe(false)
})

test('a candidate without quorum is not installed', async () => {
  const readHealth = async () => ({ ...healthy, quorum: undefined })
  await runTrial({ ...(await request()), timeoutMs: 0 }, { ...options, readHealth })
  await expectRollback('quorum')
})

test('a damaged candidate is deleted instead of started', async () => {
  const trial = await request()
  trial.verified = await stampOf(options.installed, storedPath(options.folder, trial.candidate))
  appendFileSync(storedPath(options.folder, trial.candidate), '#')
  await runTrial(trial, options)
  await expectRollback('download it again')
  expect(isStored(options.folder, trial.candidate)).toBe(false)
})

test('an interrupted trial is repeated once', async () => {
  await request()
  for (const signal of [AbortSignal.abort(), AbortSignal.abort(), options.signal]) {
    await runTrial((await readState(options.folder)).trial!, { ...options, signal })
  }
  await expectRollback('stopped during 2 trials')
})

test('a file that a package manager installs during the trial stays', async () => {
  const readHealth = async () => {
    writeFileSync(options.installed, 'from the package')
    return healthy
  }
  await runTrial(await request(), { ...options, readHealth })
  expect(readFileSync(options.installed, 'utf8')).toBe('from the package')
})

test('no candidate runs if its start cannot be recorded', async () => {
  const trial = await request()
  mkdirSync(join(options.folder, 'state.json.new'))
  await runTrial(trial, options)
  expect([isUnchanged(), await options.readHealth()]).toEqual([true, undefined])
})

test('the candidate of a killed supervisor is ended, but not its guard', async () => {
  const trial = await requestTrial(options, Bun.which('sleep')!)
  await using orphan = Bun.spawn([storedPath(options.folder, trial.candidate), '100'], { argv0: 'sleep' })
  await using guard = Bun.spawn([storedPath(options.folder, trial.candidate), '100'], { argv0: 'skein-guard' })
  await runTrial({ ...trial, starts: 2 }, options)
  guard.kill('SIGTERM')
  await Promise.all([orphan.exited, guard.exited])
  expect([orphan.signalCode, guard.signalCode]).toEqual(['SIGKILL', 'SIGTERM'])
})

test('there is one supervisor at a time', () => {
  const lock = lockTrial(disk)
  expect(() => lockTrial(disk)).toThrow('being upgraded')
  lock[Symbol.dispose]()
  lockTrial(disk)[Symbol.dispose]()
})

test('a restart does not need the file of the join token', () => {
  expect(startArguments(['start', '--join', '/gone', '--name', 'a', '--join=/gone'])).toEqual(['start', '--name', 'a'])
})
