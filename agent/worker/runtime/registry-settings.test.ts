import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareDefaultHosts, pullSettingsHash, registryWarnings } from './registry-settings.ts'

const data = mkdtempSync(join(tmpdir(), 'skein-registries-'))
const certs = join(data, 'certs.d')
const file = join(certs, '_default/hosts.toml')
afterAll(() => rmSync(data, { recursive: true }))

test("only an earlier release's entry is removed from _default, and invalid files are reported", () => {
  const entry = (port: number) => `[host."http://127.0.0.1:${port}"]\n  capabilities = ["pull", "resolve"]\n`
  prepareDefaultHosts(certs, data)
  writeFileSync(file, entry(40123) + entry(5000))
  for (const version of [2, 3]) {
    writeFileSync(join(data, 'containerd-0123456789abcdef.toml'), `version = ${version}\n`)
    prepareDefaultHosts(certs, data)
    expect(readFileSync(file, 'utf8')).toBe(entry(5000))
  }
  expect(registryWarnings(certs)).toEqual([])
  writeFileSync(file, '[host."http://mirror.test"\n')
  expect(registryWarnings(certs)).toMatchObject([{ code: 'registry-settings-invalid' }])
})

test('a new variable or CA changes the hash', () => {
  const before = process.env.SSL_CERT_DIR
  const hashes = [pullSettingsHash(), pullSettingsHash()]
  process.env.SSL_CERT_DIR = data
  hashes.push(pullSettingsHash())
  writeFileSync(join(data, 'ca.pem'), '')
  hashes.push(pullSettingsHash())
  if (before === undefined) delete process.env.SSL_CERT_DIR
  else process.env.SSL_CERT_DIR = before
  expect(hashes.map((hash) => hashes.indexOf(hash))).toEqual([0, 0, 2, 3])
})
