import { expect, test } from 'bun:test'
import { readClass } from './parameters.ts'

const read = (parameters: Record<string, string>) => readClass({ provisioner: '', parameters })

test('the defaults depend on the mode and the interval', () => {
  expect(read({}).policy).toEqual({ everySeconds: 60, copies: 1, failover: 'manual', maxLossSeconds: 300 })
  expect(read({ mode: 'mirrored' }).policy).toMatchObject({ copies: 0, failover: 'auto' })
  expect(read({ every: '1h', rate: '1Mi' }).policy).toMatchObject({ maxLossSeconds: 7200, rateBytesPerSecond: 2 ** 20 })
})

test('only the author of a copied class allows a loss', () => {
  const allows = (parameters: Record<string, string>, metadata = {}) =>
    readClass({ provisioner: '', metadata, parameters }).policy.allowsLoss
  const auto = { failover: 'auto' }
  expect(allows(auto)).toBe(true)
  expect(allows({})).toBeUndefined()
  expect(allows({ mode: 'mirrored', copies: '1' })).toBeUndefined()
  expect(allows(auto, { name: 'skein-protected' })).toBeUndefined()
  expect(allows(auto, { annotations: { 'skein.local/prefer-mirror': 'true' } })).toBeUndefined()
})

test.each([
  'mode=raid',
  'every=60',
  'every=0s',
  'copies=-1',
  'copies=9',
  'copies=0',
  'failover=yes',
  'maxLoss=1m',
  'rate=5m',
  'constructor=1',
])('%s is refused', (pair) => {
  const [key = '', value = ''] = pair.split('=')
  expect(read({ failover: 'auto', [key]: value }).problems).toMatchObject([{ field: `parameters[${key}]`, value }])
})
