import { expect, test } from 'bun:test'
import { edgeTokenWarning } from './edge-token.ts'

test('a token warns if its site is known to have no nodes', () => {
  const nodes = [{}, { site: 'shop' }]
  expect(edgeTokenWarning({ site: 'shpo', uses: 1 }, nodes)).toContain('shpo has no nodes')
  expect(edgeTokenWarning({ site: 'shop', uses: 16 }, nodes)).toBeUndefined()
  expect(edgeTokenWarning({ site: 'shop', uses: 1 })).toBeUndefined()
})

test('a token without a site warns if it can be used again', () => {
  expect(edgeTokenWarning({ uses: 2 })).toContain('any site')
  expect(edgeTokenWarning({ uses: 1 })).toBeUndefined()
})
