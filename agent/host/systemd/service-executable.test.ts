import { expect, test } from 'bun:test'
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serviceExecutable } from './service-executable.ts'

test('an executable that others can replace is copied, but never over another file or away from its token', async () => {
  using undo = new DisposableStack()
  const home = undo.adopt(mkdtempSync(join(tmpdir(), 'home-')), (path) => rmSync(path, { recursive: true }))
  const [running, target] = [join(home, 'skein-join'), join(home, 'installed')]
  chmodSync(home, 0o777)
  writeFileSync(running, 'first', { mode: 0o700 })
  expect([await serviceExecutable(running, target), await serviceExecutable(running, target)]).toEqual([target, target])
  expect(statSync(target).mode & 0o777).toBe(0o700)
  writeFileSync(running, 'other')
  expect([await serviceExecutable(running, target), readFileSync(target, 'utf8')]).toEqual([running, 'first'])
  writeFileSync(join(home, 'skein.token'), '')
  expect(await serviceExecutable(running, join(home, 'unused'))).toBe(running)
})
