/** What the build says about a machine's wrong mirror settings. */

import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const scratch = mkdtempSync(join(tmpdir(), 'skein-mirror-settings-'))
afterAll(() => rmSync(scratch, { recursive: true }))

/** Runs the step of the quickstart that first needs a mirror. */
function firstDownload(settings: Record<string, string>) {
  const env = { PATH: process.env.PATH, XDG_CACHE_HOME: scratch, SKEIN_PAYLOAD: 'demo', ...settings }
  const { exitCode, stderr } = Bun.spawnSync([process.execPath, join(import.meta.dir, '../executable/build.ts')], {
    env,
  })
  expect(exitCode).toBe(1)
  return stderr.toString()
}

test.each(['http://127.0.0.1:1/secret@127.0.0.1:1/debian', 'http://me:a/secret@127.0.0.1:1', 'me:secret@127.0.0.1:1'])(
  'the mirror %s is refused in one line, without its password',
  (address) => {
    const error = firstDownload({ SKEIN_DEBIAN_MIRROR: `file:/absent ${address}` })
    expect(error).toMatch(/^build: address 2 of SKEIN_DEBIAN_MIRROR is not .*\n$/m)
    expect(error).not.toMatch(/secret|\.ts:/)
  },
)

test('a broken file among the apt sources is named', () => {
  writeFileSync(join(scratch, 'vendor.list'), '<html>\n')
  const settings = `Dir::Etc::sourcelist "/dev/null";\nDir::Etc::sourceparts "${scratch}";\n`
  writeFileSync(join(scratch, 'apt.conf'), settings)
  expect(firstDownload({ APT_CONFIG: join(scratch, 'apt.conf') })).toMatch(
    /line 1 .*vendor\.list.*SKEIN_DEBIAN_MIRROR/s,
  )
})
