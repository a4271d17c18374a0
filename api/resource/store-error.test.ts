import { expect, test } from 'bun:test'
import { StoreError } from '../../mesh/store/store.ts'
import { toApiError } from './store-error.ts'

test.each([
  ['no quorum responded in time', 'too few voters responded in time'],
  ['no leader is heard', 'no leader is heard'],
])('a refused write names the missing quorum once: %s', (reason, shown) => {
  expect(toApiError(new StoreError('NoQuorum', reason)).message).toBe(`no quorum is reachable: ${shown}`)
})
