import { expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

test.each([
  ['0.5.0', '0.4.0', 1],
  ['0.5.0', '0.5.0', 0],
  ['0.5.0-rc1', '0.5.0', 0],
  ['0.4.0-dev', '0.4.0~dev', 0],
  ['0.4.0', '0.4.0~dev', 1],
  ['0.3.0', '0.2.0', 0],
])('with package 0.3.0 and executable %s, installing %s exits with %d', (executable, offered, status) => {
  const root = mkdtempSync(join(tmpdir(), 'skein-preinst-'))
  mkdirSync(join(root, 'usr/bin'), { recursive: true })
  writeFileSync(join(root, 'usr/bin/skein'), `#!/bin/sh\necho skein ${executable} x\n`, { mode: 0o755 })
  const command = ['sh', join(import.meta.dir, 'debian/preinst'), 'upgrade', '0.3.0', offered]
  const { exitCode } = Bun.spawnSync(command, { env: { PATH: process.env.PATH, DPKG_ROOT: root } })
  rmSync(root, { recursive: true })
  expect(exitCode).toBe(status)
})
