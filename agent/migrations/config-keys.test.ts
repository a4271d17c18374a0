import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readConfiguration } from '../cli/flags/node-settings.ts'
import { configKeys } from './config-keys.ts'

const recorded = readFileSync(join(import.meta.dir, '../../test/fixtures/config-0.6.0.yaml'), 'utf8')
const root = mkdtempSync(join(tmpdir(), 'skein-config-keys-'))
afterAll(() => rmSync(root, { recursive: true }))

test.each(['\n', '\r\n'])('the file of 0.6.0 with the line end %j loses only the removed key', async (end) => {
  const file = join(root, 'config.yaml')
  writeFileSync(file, recorded.replaceAll('\n', end))
  expect(() => readConfiguration(file, undefined)).toThrow('unknown key')
  await configKeys.migrateConfig(file)
  expect(readFileSync(file, 'utf8')).toBe(recorded.replace(/^disable.*\n/m, '').replaceAll('\n', end))
  expect([...readConfiguration(file, undefined).settings.keys()]).toEqual(['name', 'tls-san'])
  const { ino } = statSync(file)
  await configKeys.migrateConfig(file)
  expect(statSync(file).ino).toBe(ino)
})

test('an invalid file stays as it is, so that the parser reports its line', async () => {
  const [file, text] = [join(root, 'invalid.yaml'), `${recorded}node-label: [a\n`]
  writeFileSync(file, text)
  await configKeys.migrateConfig(file)
  expect(readFileSync(file, 'utf8')).toBe(text)
})
