import { expect, test } from 'bun:test'
import { hostProxy } from './proxy.ts'

const proxy = 'http://proxy.test:3128'

// Bun's fetch gives the same results.
test.each([
  [{ no_proxy: 'x' }, 's3.corp.test', proxy],
  [{ no_proxy: '.s3.corp.test' }, 's3.corp.test', undefined],
  [{ no_proxy: 'x corp.test' }, 's3.corp.test', undefined],
  [{ no_proxy: '*.corp.test' }, 's3.corp.test', undefined],
  [{ no_proxy: 'corp.test.' }, 's3.corp.test', undefined],
  [{ no_proxy: 'corp.test' }, 's3.corp.test.', undefined],
  [{ no_proxy: 'fd00:0::1' }, '[fd00::1]', undefined],
  [{ no_proxy: 'corp.test', NO_PROXY: 'x' }, 's3.corp.test', undefined],
  [{ no_proxy: 'x', NO_PROXY: 'corp.test' }, 's3.corp.test', proxy],
  [{ HTTP_PROXY: 'http://other.test' }, 's3.corp.test', proxy],
  [{ http_proxy: '""' }, 's3.corp.test', undefined],
])('with %j, the proxy for %s is %p', (variables, host, expected) => {
  expect(hostProxy(new URL(`http://${host}`), { http_proxy: proxy, ...variables })).toBe(expected)
})
