import { afterAll, expect, setSystemTime, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fillOnce } from './cache.ts'

const cache = mkdtempSync(join(tmpdir(), 'skein-cache-'))
afterAll(() => {
  setSystemTime()
  rmSync(cache, { recursive: true })
})

test("an interrupted build's folder is removed after a day, and finished folders stay", () => {
  mkdirSync(join(cache, 'a.new-x'))
  fillOnce(join(cache, 'a'), () => {})
  expect(readdirSync(cache).sort()).toEqual(['a', 'a.new-x'])
  setSystemTime(Date.now() + 25 * 3_600_000)
  fillOnce(join(cache, 'b'), () => {})
  expect(readdirSync(cache).sort()).toEqual(['a', 'b'])
})
