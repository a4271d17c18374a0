import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { tokenTail } from '../payload/packed-token.ts'
import { removeToken } from './token-removal.ts'
import { assertTokenNotRemoved, findToken } from './token-source.ts'

const [own, removable] = ['/tmp', '/dev/shm'].map((parent) => mkdtempSync(join(parent, 'skein-token-')))
afterAll(() => {
  for (const directory of [own!, removable!]) rmSync(directory, { recursive: true })
})

function pack(directory: string) {
  const executable = join(directory, 'skein-join')
  writeFileSync(executable, Buffer.concat([Buffer.from('program'), tokenTail('secret')]), { mode: 0o700 })
  const find = () => findToken({ env: {}, installed: join(directory, 'none'), executable })
  return { executable, find, remove: async () => removeToken((await find())!, executable, silentLogger) }
}

test('an executable loses its token, and then creates no cluster of its own', async () => {
  const { executable, find, remove } = pack(own!)
  const { size, mode } = statSync(executable)
  assertTokenNotRemoved(executable)
  await remove()
  expect(readFileSync(executable, 'latin1')).toStartWith('program      ')
  expect(statSync(executable)).toMatchObject({ size, mode })
  expect(await find()).toBeUndefined()
  expect(() => assertTokenNotRemoved(executable)).toThrow('skein pack')
})

test('a token file beside the executable is deleted', async () => {
  const file = join(own!, 'skein.token')
  writeFileSync(file, 'other', { mode: 0o600 })
  await pack(own!).remove()
  expect(existsSync(file)).toBe(false)
})

test('an executable on another medium keeps its token for the next server', async () => {
  const { find, remove } = pack(removable!)
  await remove()
  expect((await find())?.text).toBe('secret')
})
