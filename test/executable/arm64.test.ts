import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { dist, makeScratch, root, run } from './built.ts'
import { elfFiles, tooNew } from './glibc-needs.ts'

const emulator = process.arch === 'arm64' ? [] : ['qemu-aarch64-static', '-L', '/usr/aarch64-linux-gnu']
const scratch = makeScratch('arm64')
afterAll(() => scratch.remove())

// Compiling the container runtime takes minutes, so the payload is tested in arm64.long.ts.
test('the executable for arm64 runs, with its addons, on glibc 2.34', () => {
  const skein = join(scratch.path, 'skein')
  const build = [join(root, 'scripts/build'), '--target', 'linux-arm64', '--outfile', skein]
  expect(run(build, { SKEIN_PAYLOAD: 'none' })).toMatchObject({ status: 0 })
  const files = new Map([...elfFiles(scratch.path), ...elfFiles(join(dist, 'addons/linux-arm64'))])
  expect(files.size).toBe(4)
  expect(tooNew(files)).toEqual([])
  const arm64 = (...args: string[]) => run([...emulator, skein, ...args], {}, scratch.path).out
  expect(arm64('version')).toContain('linux-arm64')
  const findings = JSON.parse(arm64('check', '-o', 'json', '--data-dir', join(scratch.path, 'data'))) as object[]
  for (const item of ['sodium', 'store', 'kernel', 'glibc']) {
    expect(findings).toContainEqual(expect.objectContaining({ item, state: 'ok' }))
  }
}, 600_000)
