import { afterAll, beforeAll, expect, test } from 'bun:test'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { commandTable } from '../../agent/cli/table.ts'
import { unitText } from '../../agent/host/systemd/unit.ts'
import { version } from '../../package.json'
import { testIf } from '../../test/lab/conditional.ts'
import { run } from '../inputs/run.ts'
import { makeDebianPackage } from './debian.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-debian-'))
const unpacked = join(scratch, 'unpacked')
let file: string

/** Of a stand-in: what is packed beside the executable does not depend on it. */
const make = () => makeDebianPackage({ target: 'linux-arm64', executable: join(scratch, 'program'), folder: scratch })

beforeAll(async () => {
  writeFileSync(join(scratch, 'program'), 'a program')
  chmodSync(join(scratch, 'program'), 0o600)
  file = await make()
  run(['dpkg-deb', '--extract', file, unpacked])
}, 120_000)

afterAll(() => rmSync(scratch, { recursive: true }))

test('holds what Debian expects, where it expects it, owned by root', () => {
  const listed = run(['dpkg-deb', '--contents', file]).trim().split('\n')
  const files = listed.map((line) => line.split(/\s+/)).filter(([mode]) => mode!.startsWith('-'))
  expect(files.map(([mode, owner, , , , path]) => `${mode} ${owner} ${path}`).sort()).toEqual([
    '-rw-r--r-- root/root ./usr/lib/systemd/system/skein.service',
    '-rw-r--r-- root/root ./usr/share/bash-completion/completions/skein',
    '-rw-r--r-- root/root ./usr/share/doc/skein/changelog.gz',
    '-rw-r--r-- root/root ./usr/share/doc/skein/copyright',
    '-rw-r--r-- root/root ./usr/share/fish/vendor_completions.d/skein.fish',
    '-rw-r--r-- root/root ./usr/share/man/man8/skein.8.gz',
    '-rw-r--r-- root/root ./usr/share/zsh/vendor-completions/_skein',
    '-rwxr-xr-x root/root ./usr/bin/skein',
  ])
  expect(run(['dpkg-deb', '--field', file, 'Package', 'Architecture'])).toBe('Package: skein\nArchitecture: arm64\n')
  const unit = readFileSync(join(unpacked, 'usr/lib/systemd/system/skein.service'), 'utf8')
  expect(unit).toBe(unitText({ executable: '/usr/bin/skein', flags: [], mounts: ['/var/lib/skein'] }))
})

test('dpkg takes the next release for an upgrade of a development version', () => {
  const packaged = run(['dpkg-deb', '--field', file, 'Version']).trim()
  const [release = '', suffix] = version.split('-')
  run(['dpkg', '--compare-versions', packaged, suffix ? 'lt' : 'eq', release])
})

test('the same executable and commit give the same package', async () => {
  const before = readFileSync(file)
  expect(readFileSync(await make()).equals(before)).toBe(true)
}, 120_000)

testIf(Bun.which('groff') !== null, 'needs groff')(
  'the manual page has every command, and groff finds no fault with it',
  () => {
    const page = Bun.gunzipSync(readFileSync(join(unpacked, 'usr/share/man/man8/skein.8.gz')))
    const { stdout, stderr } = Bun.spawnSync(['groff', '-man', '-Tascii', '-ww', '-P-cbou'], { stdin: page })
    expect(stderr.toString()).toBe('')
    const text = stdout.toString()
    for (const { name } of commandTable) expect(text).toContain(`   skein ${name}`)
    expect(text).toMatch(
      /skein token remove id\n\s+Revoke a join token\.[^$]+?Alias: revoke\.[^$]+?skein token remove 3f9a/,
    )
    expect(text).toContain('-o, --output <format>')
  },
)
