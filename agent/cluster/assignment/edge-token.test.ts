import { expect, test } from 'bun:test'
import { edgeTokenWarning } from './edge-token.ts'

test('a token warns if its site is known to have no nodes', () => {
  const nodes = [{}, { site: 'shop' }]
  expect(edgeTokenWarning({ site: 'shpo' }, nodes)).toContain('shpo has no nodes')
  expect(edgeTokenWarning({ site: 'shop' }, nodes)).toBeUndefined()
  expect(edgeTokenWarning({ site: 'shop' })).toBeUndefined()
})

test('a token without a site warns', () => {
  expect(edgeTokenWarning({})).toContain('add --site')
})
