import { expect, test } from 'bun:test'
import { Redactor } from './redactor.ts'

function knowing(...values: string[]): Redactor {
  const redactor = new Redactor()
  for (const value of values) redactor.add(value)
  return redactor
}

test.each(['hunter', 'a "b" \\ c&d', 'pässwörd?>', 'two\nlines'])('removes %j in every encoding', (secret) => {
  const escaped = (text: string) => JSON.stringify(text).slice(1, -1)
  const encoded = ['', 'u', 'u:'].flatMap((before) =>
    (['base64', 'base64url', 'hex'] as const).map((encoding) => Buffer.from(before + secret).toString(encoding)),
  )
  const query = new URLSearchParams({ q: secret }).toString().slice(2)
  for (const form of [
    secret,
    escaped(secret),
    escaped(escaped(secret)),
    encodeURIComponent(secret),
    query,
    ...encoded,
  ]) {
    expect(knowing(secret).text(`got ${form} here`)).toMatch(/^got \[redacted\]=* here$/)
  }
})

test.each([
  ['postgres://app:open%21sesame@db/shop', 'open!sesame'],
  ['https://chat.example/hooks/T0K3Nabcdef', 'T0K3Nabcdef'],
  ['user: app\npassword: sesame\n', 'sesame'],
  [JSON.stringify({ auths: { registry: { auth: btoa('user:sesame') } } }), 'sesame'],
  ['k7'.repeat(2000), 'k7'.repeat(20)],
])('removes a credential that is only part of a value (%#)', (value, part) => {
  expect(knowing(value).text(`got ${part} here`)).toBe('got [redacted] here')
})

test.each([
  ['--join skein1.AbC-d_e', '--join [redacted]'],
  ['skein-recovery-1-00ff', '[redacted]'],
  ['eyJhbGciOiJFUzI1NiJ9.e30.c2ln', '[redacted]'],
  ['Authorization: Token abc', 'Authorization: [redacted]'],
  ['{"password":"a \\" b","user":"c"}', '{"password":"[redacted]","user":"c"}'],
  ['AWS_SECRET_ACCESS_KEY=abc x', 'AWS_SECRET_ACCESS_KEY=[redacted] x'],
  ['http://user:p@ss@proxy:3128 failed', 'http://[redacted]@proxy:3128 failed'],
  ['http://user:p/ss@proxy:3128', 'http://[redacted]'],
  ['Get \\"https://chat.example/hook?key=1\\"', 'Get \\"https://chat.example/[redacted]\\"'],
  ['-----BEGIN EC PRIVATE KEY-----\nabc\ndef\n-----END', '-----BEGIN EC [redacted]-----END'],
])('removes the unknown credential in %j', (text, expected) => {
  expect(knowing().text(text)).toBe(expected)
})

test('removes overlapping values completely', () => {
  expect(knowing('one two', 'two three', 'token=a b c').text('one two three, token=a b c')).toBe(
    '[redacted], [redacted]',
  )
})

test('keeps what diagnosis needs', () => {
  const text = `pod shop/web-7f on 10.42.0.7:8080 ready=true sha256:${'0a'.repeat(32)} unix:///run/a.sock containerd://2.3`
  expect(knowing('true', '8080', 'the pod is ready').text(text)).toBe(text)
})

test('reports that it is incomplete when its capacity is exceeded', () => {
  const redactor = new Redactor(300)
  redactor.add('first value')
  expect(redactor.isComplete).toBe(true)
  redactor.add('second value')
  expect(redactor.isComplete).toBe(false)
})
