import { expect, test } from 'bun:test'
import { rulesOf } from './rules.ts'

test('each path has its backend, and the certificate that covers its host', () => {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const http = { paths: [{ pathType: 'Prefix' as const, backend }] }
  const spec = {
    rules: [...['a.test', 'b.test', 'c.b.test', undefined].map((host) => ({ host, http })), { host: 'no-paths.test' }],
    tls: [{ hosts: ['*.test'], secretName: 'wildcard' }, { hosts: ['a.test'] }],
    defaultBackend: { service: { name: 'other', port: { name: 'http' } } },
  }
  expect(rulesOf({ spec }).map(({ hostAndPath, backend, secret }) => [hostAndPath, backend, secret])).toEqual([
    ['a.test/', 'web:80', '(automatic)'],
    ['b.test/', 'web:80', 'wildcard'],
    ['c.b.test/', 'web:80', ''],
    ['*/', 'web:80', ''],
    ['(default)', 'other:http', ''],
  ])
})
