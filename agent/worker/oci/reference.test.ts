import { expect, test } from 'bun:test'
import type { Secret } from '../../../api/schema/generated/types/core-v1.ts'
import { pullCredentials } from '../image/credentials.ts'
import { defaultPullPolicy, formatReference, parseReference } from './reference.ts'

const digest = `sha256:${'a'.repeat(64)}`

test.each([
  ['nginx', 'docker.io/library/nginx:latest', 'Always'],
  ['nginx:1.25', 'docker.io/library/nginx:1.25', 'IfNotPresent'],
  ['user/app', 'docker.io/user/app:latest', 'Always'],
  ['localhost/app:2', 'localhost/app:2', 'IfNotPresent'],
  ['127.0.0.1:5000/a/b/c:d', '127.0.0.1:5000/a/b/c:d', 'IfNotPresent'],
  [`example.com/app@${digest}`, `example.com/app@${digest}`, 'IfNotPresent'],
  [`example.com/app:1@${digest}`, `example.com/app:1@${digest}`, 'IfNotPresent'],
])('%s', (text, full, policy) => {
  expect(formatReference(parseReference(text)!)).toBe(full)
  expect(defaultPullPolicy(text)).toBe(policy as 'Always')
})

test.each(['', 'UPPER', 'a//b', 'a:', 'a b', '-x', 'a._b', 'a'.repeat(64), '2026-02-30T00:00:00Z', 'app@sha256:short'])(
  '%j is no image name',
  (text) => {
    expect(parseReference(text)).toBeUndefined()
  },
)

test.each([
  ['reg.example/v2/team/', 'reg.example/team/app', true],
  ['reg.example/team/', 'reg.example/teams/app', false],
  ['reg.example/team/a', 'reg.example/team/app', true],
  ['reg.example/', 'reg.example/app', true],
  ['reg.example:5000', 'reg.example/app', false],
  ['reg*.exa*le/t', 'reg1.example/team/app', true],
  ['docker.io', 'nginx', true],
])('a pull secret for %s and the image %s', (place, image, fits) => {
  expect(pullCredentials(image, [secret({ [place]: auth('any') })])).toHaveLength(fits ? 1 : 0)
})

const secret = (auths: object) => ({
  data: { '.dockerconfigjson': Buffer.from(JSON.stringify({ auths })).toString('base64') },
})
const auth = (user: string) => ({ auth: Buffer.from(`${user}:pass:word`).toString('base64') })

test('the most specific pull secret comes first, and those for other places do not come at all', () => {
  const secrets: Secret[] = [
    secret({ 'reg.example': auth('host'), 'reg.example/team': auth('team'), 'other.example': auth('other') }),
    secret({ '*.example': auth('any'), 'https://index.docker.io/v1/': { username: 'hub', password: 'h' } }),
    { data: { '.dockerconfigjson': 'bm90IGpzb24=' } },
  ]
  const users = (image: string) => pullCredentials(image, secrets).map(({ credentials }) => credentials.username)
  expect(users('reg.example/team/app')).toEqual(['team', 'host', 'any'])
  expect(users('reg.example/app')).toEqual(['host', 'any'])
  expect(users('deep.reg.example/app')).toEqual([])
  expect(users('nginx')).toEqual(['hub'])
  expect(users('reg.example/teams/app')).toEqual(['team', 'host', 'any'])
  const [host, any] = pullCredentials('reg.example/app', secrets)
  expect(host!.credentials.password).toBe('pass:word')
  expect([host, any].map((held) => secrets.indexOf(held!.secret))).toEqual([0, 1])
})
