import { expect, test } from 'bun:test'
import { tokenIn } from './command.ts'

test.each([
  'aa.b\r\nb.cc\r\n',
  'Bearer aa.bb.cc',
  '"aa.bb.cc"\n',
  '{"kind": "ExecCredential", "status": {"token": "aa.bb.cc"}}',
  '{"access_token": "x.y.z", "id_token": "aa.bb.cc"}',
])('the token is found in %j', (text) => expect(tokenIn(text)).toBe('aa.bb.cc'))
