import { expect, test } from 'bun:test'
import { join } from 'node:path'

const program = `import { forbidCoreDumps } from '${join(import.meta.dir, 'core-dumps.ts')}'
import { dlopen } from 'bun:ffi'
forbidCoreDumps()
const getDumpable = 3
const isDumpable = dlopen('libc.so.6', { prctl: { args: ['i32'], returns: 'i32' } }).symbols.prctl(getDumpable) === 1
const ofChild = Bun.spawnSync(['prlimit', '--core', '--raw', '--noheadings', '--output=SOFT,HARD']).stdout.toString().trim()
console.log(JSON.stringify({ isDumpable, ofChild }))`

const run = (limit: string): { isDumpable: boolean; ofChild: string } =>
  JSON.parse(Bun.spawnSync(['prlimit', `--core=${limit}`, process.execPath, '-e', program]).stdout.toString())

test('children inherit the limit that also stops piped dumps, and may raise it again', () => {
  expect(run('4096:8192').ofChild).toBe('1 8192')
})

test('a process that cannot set that limit is not dumpable', () => {
  const { isDumpable, ofChild } = run('0:0')
  expect(ofChild === '1 1' || !isDumpable).toBe(true)
})
