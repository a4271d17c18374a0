import { expect, test } from 'bun:test'
import { SizeBudget } from './size-budget.ts'
import { expand, expandStrict } from './variable-expansion.ts'

const variables = new Map([
  ['A', '1'],
  ['EMPTY', ''],
])

test.each([
  ['$(A)-$(EMPTY)-$(NONE)', '1--$(NONE)'],
  ['$$(A) $$$(A) $A $ $', '$(A) $1 $A $ $'],
  ['$(A', '$(A'],
  ['$( $$ $(A)', '$( $$ $(A)'],
  ['x$($$$(A$$', 'x$($$(A$'],
  ['$()', '$()'],
])('%s', (text, expanded) => expect(expand(text, variables, new SizeBudget(100, '', ''))).toBe(expanded))

test('where a value is needed, its name is told', () => {
  expect(expandStrict('$(A)/x', variables)).toBe('1/x')
  expect(() => expandStrict('$(NONE)/$(A)/$(EMPTY)', variables)).toThrow('missing value for EMPTY, NONE')
})
