import { expect, test } from 'bun:test'
import { parseRequest } from '../request/request-info.ts'
import { estimateListSize } from './work-estimate.ts'

test('what an answer may hold follows from what is asked for, and no parameter makes it less than it is', () => {
  const of = (query: string) => estimateListSize(parseRequest('GET', `/api/v1/pods?${query}`), () => 500)
  const isAll = ['', 'limit=0', 'limit=-1000000000', 'limit=many', 'limit=501', 'watch=1', 'watch=1&resourceVersion=0']
  for (const query of [...isAll, 'watch=1&resourceVersion=', 'watch=1&resourceVersion=7&sendInitialEvents=true']) {
    expect([query, of(query)]).toEqual([query, 500])
  }
  expect(of('limit=20')).toBe(20)
  for (const query of ['watch=1&resourceVersion=7', 'fieldSelector=metadata.name%3Da']) expect(of(query)).toBe(0)
})
