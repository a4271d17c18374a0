import { expect, test } from 'bun:test'
import { NotLoaded } from './haproxy.ts'

const text = [
  'frontend http-80',
  '  bind 0.0.0.0:80 ',
  '  acl c0 path -m reg x # abc',
  'backend shop',
  '  cookie x',
].join('\n')

test.each([
  ['Binding [haproxy.cfg:2] for frontend http-80: cannot bind socket (Address already in use)', [80], []],
  ["config : parsing [haproxy.cfg:3] : regex '( cannot bind haproxy.cfg:2 haproxy.cfg:5' is invalid", [], ['abc']],
  ["config : parsing [haproxy.cfg:5] : error detected in backend 'shop'", [], ['shop']],
  ['config : Fatal errors found in configuration.', [], []],
])('who is left out after: %s', (alert, ports, culprits) => {
  expect(new NotLoaded(`[NOTICE] (1) : haproxy.cfg:5\n[ALERT]    (1) : ${alert}\n`, text)).toMatchObject({
    ports,
    culprits,
  })
})
