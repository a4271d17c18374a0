import { expect, test } from 'bun:test'
import { matchesNodeTerm } from './node-selector.ts'
import { labelPredicate } from './selector.ts'

test.each([
  ['Exists', {}, false],
  ['Exists', { constructor: 'a' }, true],
  ['DoesNotExist', {}, true],
  ['DoesNotExist', { constructor: 'a' }, false],
])('a label may be called as what every object has: %s in %j', (operator, labels, isSelected) => {
  const matchExpressions = [{ key: 'constructor', operator }]
  expect(labelPredicate({ matchExpressions })(labels as Record<string, string>)).toBe(isSelected)
  expect(matchesNodeTerm({ matchExpressions }, { metadata: { name: 'n', labels } } as object)).toBe(isSelected)
})
