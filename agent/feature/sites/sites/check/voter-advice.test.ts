import { expect, test } from 'bun:test'
import { siteLabel } from '../../../../../api/object/site.ts'
import { homeOutlook, missingServersAdvice } from './voter-advice.ts'

const nodesOf = (names: string[]) => names.map((name) => ({ metadata: { name, labels: { [siteLabel]: name[0]! } } }))
const voters = ['o1', 'a1', 'a2']

test('an office with one server needs another one before voters can move there', () => {
  expect(missingServersAdvice('a', nodesOf(voters), voters)).toContain('Add a server')
  expect(homeOutlook('o', nodesOf(voters), voters)).toContain('only 1 of 3 voters, so add a server')
  expect(homeOutlook('a', nodesOf(voters), voters)).toBe('it already has 2 of 3 voters')
  const grown = nodesOf([...voters, 'o2'])
  expect(missingServersAdvice('a', grown, voters)).toBeUndefined()
  expect(homeOutlook('o', grown, voters)).toStartWith('voters move')
})
