import { expect, test } from 'bun:test'
import { readGuide, readSteps } from '../outside/guide/page.ts'

test.each(['one-network', 'shops'] as const)('the long test has a machine for every block of the guide %s', (name) => {
  const page = readGuide(name)
  expect(readSteps(page).flatMap(({ blocks }) => blocks)).toHaveLength(page.match(/```/g)!.length / 2)
})

test('the guide for one network has at most 14 commands, one on each line', () => {
  const blocks = readSteps(readGuide('one-network')).flatMap((step) => step.blocks)
  const lines = blocks.flatMap(({ file, text }) => (file ? [] : text.trim().split('\n')))
  expect(lines.length).toBeLessThanOrEqual(14)
  expect(lines.filter((line) => /&&|\$\(|;(?! do)/.test(line))).toEqual([])
})

test.each([
  ['has no machine', 'On your laptop:\n\nThen run:\n\n```sh\nskein health\n```\n'],
  ['has an unknown machine', 'On `server-4`:\n\n```sh\nskein health\n```\n'],
  ['has two places', 'On your laptop, or on the witness:\n\n```sh\nskein health\n```\n'],
  ['is neither commands nor a file', 'On your laptop:\n\n```console\n$ skein health\n```\n'],
  ['is indented', '1. On your laptop:\n\n   ```sh\n   skein health\n   ```\n'],
])('a block that %s is refused', (_, section) => {
  expect(() => readSteps(`${readGuide('shops')}\n## More\n\n${section}`)).toThrow("the guide's test")
})
