import { expect, test } from 'bun:test'
import { FieldError, field } from './request-schema.ts'

const schema = field.object({
  name: field.string,
  force: field.optional(field.boolean),
  settings: field.optional(field.record(field.string)),
  spec: field.optional(field.object({ ports: field.array(field.number) })),
  size: field.optional(field.either(field.number, field.string, 'a number or a string')),
})

test('a valid request is returned with its declared fields', () => {
  const request = { name: '', force: false, settings: { token: 't' }, spec: { ports: [0, 80] }, size: '1Gi' }
  expect(schema(request, '')).toStrictEqual(request)
  expect(schema({ name: 'a', size: 1 }, '')).toStrictEqual({ name: 'a', size: 1 })
})

test('null and unknown fields are dropped at every depth', () => {
  const request = { name: 'a', force: null, newer: 1, spec: { ports: [], newer: 1 } }
  expect(schema(request, '')).toStrictEqual({ name: 'a', spec: { ports: [] } })
})

test.each(
  [
    [[], 'the request must be an object'],
    [{}, 'the field name is required and must be a string'],
    [{ name: null }, 'the field name is required and must be a string'],
    [{ name: 1 }, 'the field name must be a string'],
    [{ name: 'a', force: 'yes' }, 'the field force must be true or false'],
    [{ name: 'a', settings: 'secret' }, 'the field settings must be an object'],
    [{ name: 'a', settings: { token: ['secret'] } }, 'the field settings.token must be a string'],
    [{ name: 'a', spec: { ports: 80 } }, 'the field spec.ports must be an array'],
    [{ name: 'a', spec: { ports: [80, '443'] } }, 'the field spec.ports[1] must be a number'],
    [{ name: 'a', size: true }, 'the field size must be a number or a string'],
  ].map(([request, message]) => ({ request, message })),
)('the error names the field: $message', ({ request, message }) => {
  expect(() => schema(request, '')).toThrow(new FieldError(String(message)))
})
