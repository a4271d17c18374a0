import { expect, test } from 'bun:test'
import { parseTrees } from './tree.ts'

test.each([70, 20_000])('a file that is nested %d deep gets the limit', (depth) => {
  for (const text of [`a: ${'['.repeat(depth)}${']'.repeat(depth)}`, `a:\n${'- '.repeat(depth)}x\nb: c`])
    expect(() => parseTrees(text, 'compose.yaml', String)).toThrow('more than 64 levels')
})
