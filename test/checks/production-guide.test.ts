import { expect, test } from 'bun:test'
import { readGuide, readSteps } from '../outside/guide/page.ts'

test('the long test has a machine for every block of the production guide', () => {
  const page = readGuide()
  expect(readSteps(page).flatMap(({ blocks }) => blocks)).toHaveLength(page.match(/```/g)!.length / 2)
})

test.each([
  ['has no machine', 'On your laptop:\n\nThen run:\n\n```sh\nskein health\n```\n'],
  ['has an unknown machine', 'On `server-4`, as root:\n\n```sh\nskein health\n```\n'],
  ['has two places', 'On your laptop, or on the witness, as root:\n\n```sh\nskein health\n```\n'],
  ['is neither commands nor a file', 'On your laptop:\n\n```console\n$ skein health\n```\n'],
  ['is indented', '1. On your laptop:\n\n   ```sh\n   skein health\n   ```\n'],
])('a block that %s is refused', (_, section) => {
  expect(() => readSteps(`${readGuide()}\n## More\n\n${section}`)).toThrow("the guide's test")
})
