import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeFeatures } from '../features.ts'
import { holdsAfter } from './crash-loop.ts'

test('uncaught errors in a row are counted, and a run without one resets the count', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-crashes-'))
  const track = `const { trackCrashes } = await import('${import.meta.dir}/crash-loop.ts'); console.log(String(trackCrashes('crashes').count))`
  const runs = ['setTimeout(() => null.a)', 'void Promise.reject(new Error("a"))', '', ''].map((fault) => {
    const { stdout, exitCode } = Bun.spawnSync([process.execPath, '-e', `${track}; ${fault}`], { cwd: directory })
    return `count ${String(stdout).trim()}, exit ${exitCode}`
  })
  rmSync(directory, { recursive: true })
  expect(runs).toEqual(['count 0, exit 1', 'count 1, exit 1', 'count 2, exit 0', 'count 0, exit 0'])
})

test.each([
  [2, ['helm', 'network', 'ingress', 'upgrade']],
  [3, ['network', 'ingress', 'upgrade']],
  [5, ['network', 'upgrade']],
  [7, ['upgrade']],
])('after %d crashes, %p still start', (count, expected) => {
  const holdOf = holdsAfter({ count, error: '' }, nodeFeatures.entries)
  const samples = nodeFeatures.features.filter(({ name }) => ['helm', 'network', 'ingress', 'upgrade'].includes(name))
  expect(samples.filter((feature) => !holdOf(feature)).map(({ name }) => name)).toEqual(expected)
})
