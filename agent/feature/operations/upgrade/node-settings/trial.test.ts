import { afterEach, beforeEach, expect, test } from 'bun:test'
import { chmodSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { script, standIn } from '../test/stand-in.ts'
import type { Values } from './combine.ts'
import { changeStored, readStored, type SettingsTrial, trialVariable, valuesAtStart } from './stored.ts'
import { runSettingsTrial } from './trial.ts'

let disk: string
beforeEach(() => {
  disk = mkdtempSync(join(tmpdir(), 'skein-settings-'))
})
afterEach(() => rmSync(disk, { recursive: true }))

const [before, after] = [{ 'max-pods': ['50'] }, { 'max-pods': ['60'] }]
const rules = { id: 'a', values: after, count: 1, timeoutMs: 60_000, settleMs: 5, tolerated: [] }

async function run(kind: Parameters<typeof script>[0] | undefined, changes: Partial<SettingsTrial>) {
  const [options, directory, trial] = [standIn(disk), dataDirectoryAt(disk), { ...rules, ...changes }]
  if (kind) writeFileSync(options.installed, script(kind), { mode: 0o700 })
  await changeStored(directory.clusterSettings, { applied: before, trial })
  expect(await valuesAtStart(directory)).toEqual(before)
  await runSettingsTrial(directory.clusterSettings, trial, options)
  const { trial: left, failure } = await readStored(directory.clusterSettings)
  expect(left).toBeUndefined()
  return [await valuesAtStart(directory), failure?.reason]
}

test.each<[Parameters<typeof script>[0], Partial<SettingsTrial>, (Values | string | undefined)[]]>([
  ['good', {}, [after, undefined]],
  ['exits', {}, [before, 'it exited with status 78']],
  ['hangs', { timeoutMs: 20 }, [before, 'it does not respond']],
  ['good', { timeoutMs: 1000, contacts: ['shop'] }, [before, 'it has no connection to shop']],
])('an agent that is %s, with %j', async (kind, changes, expected) => {
  expect(await run(kind, changes)).toEqual(expected)
})

test('an interrupted trial ends with the previous settings, and kills only its own orphan', async () => {
  const installed = join(disk, 'skein')
  copyFileSync('/bin/sh', installed)
  chmodSync(installed, 0o700)
  const spawn = (env: object) => Bun.spawn([installed, '-c', 'echo; read line'], { stdin: 'pipe', env: { ...env } })
  await using orphan = spawn({ [trialVariable]: dataDirectoryAt(disk).clusterSettings })
  await using command = spawn({})
  for (const { stdout } of [orphan, command]) await stdout.getReader().read()
  expect(await run(undefined, { hasStarted: true })).toEqual([
    before,
    'the server or the service stopped during the trial',
  ])
  await orphan.exited
  expect([orphan.signalCode, command.signalCode]).toEqual(['SIGKILL', null])
})

test('the first format of the file is read', async () => {
  const directory = dataDirectoryAt(disk)
  await changeStored(directory.clusterSettings, { turn: '' })
  writeFileSync(
    directory.clusterSettings,
    await Bun.file(join(import.meta.dir, '../../../../../test/fixtures/node-settings-1.json')).text(),
  )
  expect(await valuesAtStart(directory)).toEqual({ 'max-pods': ['50'] })
  expect((await readStored(directory.clusterSettings)).failure).toMatchObject({ count: 1, isConfirmed: true })
})
