import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSigningKey, signRelease } from '../../test/fixtures/signed-release.ts'
import { executableFor, parseManifest, verifyFile, verifyRelease } from './manifest.ts'
import { ReleaseError } from './release-error.ts'
import { parseSigningKey } from './signature.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-release-'))
afterAll(() => rmSync(folder, { recursive: true }))
const read = (name: string) => readFileSync(join(folder, name), 'utf8')
const keyFile = join(folder, 'key')
const key = parseSigningKey(createSigningKey(keyFile))
const other = parseSigningKey(createSigningKey(join(folder, 'other')))
writeFileSync(join(folder, 'skein'), 'program')
const files = [{ name: 'skein', kind: 'executable', target: 'linux-x64' }]
await signRelease({ folder, keyFile, version: '1.2.3', commit: 'abc', files })
const [text, signature] = [read('release.json'), read('release.json.sig')]
const file = parseManifest(text).files[0]!
const keygen = (...args: string[]) =>
  Bun.spawnSync(['ssh-keygen', '-f', keyFile, ...args], { stdin: Buffer.from(text) }).stdout.toString()

test('accepts a release that ssh-keygen signed with a trusted key', async () => {
  const { manifest, signer } = verifyRelease(text, signature, [other, key])
  expect(keygen('-l').split(' ')[1]).toBe(signer.fingerprint)
  expect(manifest.version).toBe('1.2.3')
  await verifyFile(join(folder, 'skein'), executableFor(manifest, 'linux-x64'))
  expect(() => executableFor(manifest, 'linux-arm64')).toThrow('no executable for linux-arm64')
})

test('rejects another key, another namespace and a changed manifest', () => {
  expect(() => verifyRelease(text, signature, [other])).toThrow(`${key.fingerprint} is not trusted`)
  expect(() => verifyRelease(text, keygen('-Y', 'sign', '-n', 'git'), [key])).toThrow('another purpose')
  expect(() => verifyRelease(text.replace('1.2.3', '1.2.4'), signature, [key])).toThrow('does not match')
})

test('rejects a signature that is changed or truncated at any byte', () => {
  const lines = signature.trim().split('\n')
  const bytes = Buffer.from(lines.slice(1, -1).join(''), 'base64')
  for (const [index, byte] of bytes.entries()) {
    for (const damaged of [bytes.subarray(0, index), Buffer.from(bytes.with(index, byte ^ 1))]) {
      const armored = [lines[0], damaged.toString('base64'), lines.at(-1)].join('\n')
      expect(() => verifyRelease(text, armored, [key])).toThrow(ReleaseError)
    }
  }
})

test('rejects a file of another size or checksum', async () => {
  const path = join(folder, 'damaged')
  writeFileSync(path, 'prog')
  await expect(verifyFile(path, file)).rejects.toThrow('4 bytes instead of 7')
  writeFileSync(path, 'Program')
  await expect(verifyFile(path, file)).rejects.toThrow('checksum')
})

test('accepts only a single Ed25519 public key', () => {
  expect(() => parseSigningKey(read('key'))).toThrow('this is a private key')
  const ecdsa = createSigningKey(join(folder, 'ecdsa'), 'ecdsa')
  for (const wrong of ['', ecdsa, key.text.slice(0, -4), `${key.text}!`, read('key.pub') + read('other.pub')]) {
    expect(() => parseSigningKey(wrong)).toThrow('expected one public key')
  }
})

test('rejects malformed manifests, and ignores what later releases add', () => {
  const changed = (change: object) => JSON.stringify({ ...JSON.parse(text), ...change })
  const wrongFiles = [{ name: '../skein' }, { sizeBytes: 1.5 }, { sha256: 'ab' }, { target: undefined }]
  const lists = [[], [null], [file, { ...file, name: 'b' }], ...wrongFiles.map((wrong) => [{ ...file, ...wrong }])]
  const changes = [{ format: 2 }, { version: '../1' }, ...lists.map((files) => ({ files }))]
  for (const wrong of ['', 'null', ...changes.map(changed)]) expect(() => parseManifest(wrong)).toThrow(ReleaseError)
  expect(parseManifest(changed({ more: 1, files: [file, { ...file, name: 'b', kind: 'rpm' }] })).files).toHaveLength(2)
})
