import { expect, test } from 'bun:test'
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tokenTail } from '../../payload/packed-token.ts'
import { serviceExecutable } from './service-executable.ts'

test('an executable that others can replace is copied without its token, but never over another file', async () => {
  using undo = new DisposableStack()
  const home = undo.adopt(mkdtempSync(join(tmpdir(), 'home-')), (path) => rmSync(path, { recursive: true }))
  const [running, target] = [join(home, 'skein-join'), join(home, 'installed')]
  chmodSync(home, 0o777)
  writeFileSync(running, Buffer.concat([Buffer.from('first'), tokenTail('secret')]), { mode: 0o700 })
  expect([await serviceExecutable(running, target), await serviceExecutable(running, target)]).toEqual([target, target])
  expect(statSync(target).mode & 0o777).toBe(0o755)
  writeFileSync(running, 'other')
  expect([await serviceExecutable(running, target), readFileSync(target, 'utf8')]).toEqual([running, 'first'])
})
