import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { servePasswords } from './password-server.ts'

test("a namespace's password check does not wait behind all of another namespace's", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-passwords-'))
  const unix = join(directory, 'socket')
  const hashes = () => new Map([['user', Bun.password.hashSync('secret', { algorithm: 'bcrypt', cost: 4 })]])
  const files = new Map(['lab.a', 'shop.a'].map((id) => [id, hashes()]))
  let arrived = 0
  const flooded = Promise.withResolvers<void>()
  const server = servePasswords(unix, () => {
    if (++arrived === 30) flooded.resolve()
    return files
  })
  const answered: string[] = []
  const ask = async (id: string) => {
    await fetch(`http://agent/${id}`, { unix, headers: { authorization: `Basic ${btoa('user:secret')}` } })
    answered.push(id)
  }
  const flood = Array.from({ length: 30 }, () => ask('lab.a'))
  await flooded.promise
  await Promise.all([...flood, ask('shop.a')])
  await server.stop()
  rmSync(directory, { recursive: true })
  expect(answered.at(-1)).toBe('lab.a')
})
