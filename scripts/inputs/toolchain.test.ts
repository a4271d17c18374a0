/** What scripts/toolchain.sh refuses before it downloads anything. */

import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { run } from './run.ts'

const toolchain = join(import.meta.dir, '../toolchain.sh')
const scratch = mkdtempSync(join(tmpdir(), 'skein-toolchain-'))
afterAll(() => rmSync(scratch, { recursive: true }))

/** Runs a script with stand-ins for the programs that describe the machine. */
function runScript([script = '', ...args]: string[], programs: Record<string, string> = {}) {
  const folder = mkdtempSync(join(scratch, 'machine-'))
  for (const [name, text] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  }
  const cache = mkdtempSync(join(scratch, 'cache-'))
  const env = { PATH: `${folder}:${process.env.PATH}`, XDG_CACHE_HOME: cache }
  const { exitCode, stderr } = Bun.spawnSync([join(dirname(toolchain), script), ...args], { env })
  return { exitCode, error: stderr.toString(), cached: readdirSync(cache, { recursive: true }) }
}

const uname = (system: string, machine: string) => `[ "$1" = -s ] && echo ${system} || echo ${machine}`

test.each([
  ['macOS', { uname: uname('Darwin', 'arm64'), getconf: 'exit 1' }, /runs Darwin.*\n.*scripts\/Containerfile/],
  ['Windows', { uname: uname('MINGW64_NT-10.0', 'x86_64') }, /runs MINGW64.*\n.*scripts\/Containerfile/],
  ['Alpine', { getconf: 'exit 1' }, /another C library.*\n.*scripts\/Containerfile/],
  ['Debian 11', { getconf: 'echo glibc 2.31' }, /has glibc 2.31.*\n.*scripts\/Containerfile/],
  ['32-bit ARM', { uname: uname('Linux', 'armv7l') }, /armv7l. Build it on another machine/],
])('the build says what to do on %s', (_name, programs, message) => {
  expect(runScript(['build'], programs)).toEqual({ exitCode: 2, error: expect.stringMatching(message), cached: [] })
})

test('a download of Bun that differs from the lock file is not kept', () => {
  const download =
    'for name in x64 aarch64; do f=$3/node_modules/@oven/bun-linux-$name/bin; mkdir -p $f; echo >$f/bun; done'
  const { exitCode, error, cached } = runScript(['lock'], { bun: 'echo 1.0.0', npm: download })
  expect([exitCode, error]).toEqual([1, expect.stringContaining('is not the Bun of scripts/inputs.lock')])
  expect(cached.filter((path) => /(\/bun|verified)$|\.new-/.test(String(path)))).toEqual([])
})

test('without root, the quickstart goes to the demo without pods, and uses neither apt nor sudo', () => {
  const forbidden = 'echo "$0 was called" >&2; exit 1'
  const bun = `case $1 in --version) echo ${Bun.version} ;; *.ts) basename "$1" >&2 ;; esac`
  const { exitCode, error } = runScript(['quickstart'], { id: 'echo 1000', bun, sudo: forbidden, 'apt-get': forbidden })
  expect([exitCode, error]).toEqual([0, expect.stringMatching(/rootless\.ts\n$/)])
  expect(error).not.toContain('was called')
})

test('saved inputs of another commit are refused, and their unpacked copy is removed', () => {
  writeFileSync(join(scratch, 'inputs.lock'), '# another\n')
  run(['tar', '-czf', 'inputs.tar.gz', 'inputs.lock'], scratch)
  const { error, ...rest } = runScript(['build', `--inputs=${scratch}/inputs.tar.gz`])
  expect(error).toContain('was saved for another scripts/inputs.lock')
  expect(rest).toEqual({ exitCode: 1, cached: ['skein'] })
  expect(runScript(['build', '--inputs', 'absent']).error).toContain('there is no file absent')
})

test('scripts/test explains itself, and checks its arguments before it installs anything', () => {
  const machine = {
    'apt-get': 'echo apt was called >&2; exit 1',
    'dpkg-query': 'exit 1',
    bun: `[ "$1" = install ] || exec '${process.execPath}' "$@"`,
  }
  expect(runScript(['test', '--help'], machine)).toMatchObject({ exitCode: 0, cached: [] })
  const { exitCode, error } = runScript(['test', 'scripts', 'clustr'], machine)
  expect([exitCode, error]).toEqual([2, expect.stringMatching(/^test: no tests at clustr; parts are .*\n$/)])
})
