import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { saveProxy } from './proxy-file.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-proxy-'))
afterAll(() => rmSync(directory, { recursive: true }))

test("only a new node takes the shell's proxy, and only root can read it", async () => {
  const file = join(directory, 'skein/proxy.env')
  const environment = { https_proxy: 'http://a:$%40"@proxy', NO_PROXY: 'a, b', HOME: '/root' }
  await saveProxy(false, silentLogger, environment, file)
  await saveProxy(true, silentLogger, { NO_PROXY: 'a' }, file)
  expect(existsSync(file)).toBe(false)
  await saveProxy(true, silentLogger, environment, file)
  expect(readFileSync(file, 'utf8')).toBe('NO_PROXY="a, b"\nhttps_proxy="http://a:\\$%40\\"@proxy"\n')
  expect(statSync(file).mode & 0o777).toBe(0o600)
})
