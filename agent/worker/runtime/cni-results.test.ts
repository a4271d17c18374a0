import { expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeBrokenCniResults } from './cni-results.ts'

test("results that a power cut has damaged are removed, and other networks' are left alone", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-cni-results-'))
  using _ = { [Symbol.dispose]: () => rmSync(directory, { recursive: true }) }
  const files = { 'skein-a-eth0': '', 'cni-loopback-a-lo': '\0\0', 'skein-b-eth0': '{}', 'podman-c-eth0': '' }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  await removeBrokenCniResults(directory)
  expect(readdirSync(directory).sort()).toEqual(['podman-c-eth0', 'skein-b-eth0'])
})
