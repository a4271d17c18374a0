import { expect, test } from 'bun:test'
import { readSource, sourceFiles } from './source-files.ts'

const withoutReason =
  /\b(?:test|it|describe)(?:\.\w+)*\.(?:if|skip|skipIf|todo|todoIf|only)\b|\bx(?:test|it|describe)\(/

test('a test is skipped only through test/lab/conditional.ts, which names the reason', () => {
  const files = sourceFiles().filter((file) => /\.tsx?$/.test(file) && file !== 'test/lab/conditional.ts')
  expect(files.filter((file) => withoutReason.test(readSource(file)))).toEqual([])
})
