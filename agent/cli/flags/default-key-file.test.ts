import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defaultKeyFile } from './default-key-file.ts'

test("the key of a new cluster replaces neither an earlier cluster's key nor a configured file", () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-key-file-'))
  const usual = join(directory, 'key')
  expect([defaultKeyFile(undefined, usual), defaultKeyFile(usual, usual)]).toEqual([usual, undefined])
  writeFileSync(usual, '')
  expect([defaultKeyFile(undefined, usual), defaultKeyFile(usual, usual)]).toEqual([`${usual}-2`, `${usual}-2`])
  expect(defaultKeyFile(import.meta.path, usual)).toBeUndefined()
  rmSync(directory, { recursive: true })
  expect(defaultKeyFile(undefined, usual)).toBeUndefined()
})
