import { expect, test } from 'bun:test'
import { readSource } from './source-files.ts'
import { productFiles } from './syntax.ts'

const accessor =
  /^(?: {2}|(?:export )?function |(?:export )?const )(text|string|flag|boolean|number|integer|required|list|items|child|section|fields)(?: = )?(?:<.*>)?\(.*(?:\{|=>.*)$/gm

/** A reader defines accessors for several types, and tests the types of values. */
const isFieldReader = (text: string): boolean =>
  new Set(text.matchAll(accessor).map(([, name]) => name)).size >= 3 && /typeof \S+ [!=]==|isScalar\(/.test(text)

const exceptions: Record<string, string> = {
  'agent/framework/fields/fields.ts': 'the implementation',
  'agent/framework/request-schema.ts': 'derives the types of admin and peer calls, which no user writes',
}

test('the agent reads unchecked documents with agent/framework/fields', () => {
  const found = productFiles().filter((file) => file.startsWith('agent/') && isFieldReader(readSource(file)))
  expect(found.sort()).toEqual(Object.keys(exceptions).sort())
}, 120_000)

test.each(['  NAME(key: string) {', 'export function NAME(value) {', 'const NAME = (value) =>'])(
  '%s is noticed',
  (head) => {
    const reader = ['text', 'flag', 'list'].map((name) => `${head.replace('NAME', name)}\n typeof value === 'string'\n`)
    expect([isFieldReader(reader.join('')), isFieldReader(reader[0]!)]).toEqual([true, false])
  },
)
