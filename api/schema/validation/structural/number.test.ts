import { expect, test } from 'bun:test'
import { parseExactJson } from '../../../object/long-number.ts'
import { numberErrors } from './number.ts'
import type { JsonSchema } from './schema.ts'

test('a number is held to bounds of 19 digits, as they are stored', () => {
  const schema = parseExactJson('{"type":"integer","maximum":9223372036854775000,"minimum":1}') as JsonSchema
  expect(numberErrors(12, schema, 'priority')).toEqual([])
  expect(numberErrors(0, schema, 'priority')).toHaveLength(1)
})
