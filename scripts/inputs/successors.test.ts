import { afterAll, expect, test } from 'bun:test'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageFile, readFilled, sha256 } from './cache.ts'
import { choosePackages } from './successors.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-successors-'))
afterAll(() => rmSync(scratch, { recursive: true }))

const libssl = (version: string) => {
  return { name: 'libssl', suite: 'trixie', architecture: 'amd64', path: '', version, sha256: sha256(version) }
}

/** A build that has locked version 2. It works on a copy of the earlier build's cache, to count as a new process. */
function build(earlier: { directory: string } | undefined, onMirror: string | undefined, isExact = false) {
  const directory = mkdtempSync(join(scratch, 'cache-'))
  if (earlier) cpSync(earlier.directory, directory, { recursive: true })
  const result = { directory, version: '', downloads: 0, warnings: [] as string[] }
  const download = () => {
    result.downloads++
    if (onMirror === undefined) throw new Error('no network')
    writeFileSync(packageFile(directory, libssl(onMirror)), onMirror)
    return [libssl(onMirror)]
  }
  const supply = { directory, isExact, download, warn: (text: string) => result.warnings.push(text) }
  // One build asks for a package several times.
  choosePackages([libssl('2')], supply)
  result.version = choosePackages([libssl('2')], supply)[0]!.version
  return result
}

test('a successor is reused without a network, and is reported once in every build', () => {
  const first = build(undefined, '3')
  const warnings = [expect.stringContaining('its successor libssl 3')]
  expect(build(first, undefined)).toMatchObject({ version: '3', downloads: 0, warnings })
  expect(() => build(first, undefined, true)).toThrow('no network')
})

test('an older version is used only until a mirror has the locked one', () => {
  const first = build(undefined, '1')
  expect(first).toMatchObject({ version: '1', downloads: 1, warnings: [expect.stringContaining('the older 1')] })
  expect(build(first, undefined)).toMatchObject({ version: '1', downloads: 1 })
  expect(build(first, '2')).toMatchObject({ version: '2', warnings: [] })
})

test('the locked version wins once an exact build has downloaded it', () => {
  const exact = build(build(undefined, '3'), '2', true)
  expect(build(exact, '3')).toMatchObject({ version: '2', downloads: 0 })
})

test('files that a power cut left empty are not used', () => {
  const first = build(undefined, '3')
  const record = `${libssl('2').sha256}.successor`
  writeFileSync(join(first.directory, record), '')
  expect(build(first, '3')).toMatchObject({ version: '3', downloads: 1 })
  expect(() => readFilled(first.directory, record)).toThrow(`remove ${first.directory}`)
})
