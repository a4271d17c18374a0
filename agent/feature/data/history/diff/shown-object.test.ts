import { expect, test } from 'bun:test'
import { objectDiff } from './shown-object.ts'

const bytes = (value: object) => Buffer.from(JSON.stringify(value))
const plainly = { secrets: false, status: false }

test('the values of Secrets are hidden, also where kubectl repeats them, and that one changed is seen', () => {
  const key = 'registry/core/secrets/shop/login'
  const secret = (password: string) => {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': password }
    return bytes({ kind: 'Secret', metadata: { name: 'login', annotations }, data: { password, user: 'YW5u' } })
  }
  const diff = objectDiff(key, secret('b2xk'), secret('bmV3'), plainly)
  expect(diff).toEqual({
    resource: 'secrets',
    namespace: 'shop',
    name: 'login',
    change: 'changed',
    lines: ['  data:', '-   password: "(hidden)"', '+   password: "(hidden, another one)"'],
  })
  for (const [before, after] of [
    [null, secret('bmV3')],
    [secret('bmV3'), null],
  ] as const) {
    const text = objectDiff(key, before, after, plainly)!.lines.join('\n')
    expect(text).toContain('password: "(hidden)"')
    expect(text).not.toMatch(/bmV3|YW5u/)
  }
  const open = objectDiff(key, secret('b2xk'), secret('bmV3'), { ...plainly, secrets: true })
  expect(open!.lines).toEqual(['  data:', '-   password: b2xk', '+   password: bmV3'])
})

test('status is shown when it is asked for, and a value that is not kept is no creation', () => {
  const key = 'registry/apps/deployments/shop/web'
  const web = (ready: number) => bytes({ spec: { replicas: 1 }, status: { ready } })
  expect(objectDiff(key, web(0), web(1), plainly)).toBeUndefined()
  expect(objectDiff(key, web(0), web(1), { ...plainly, status: true })!.lines).toHaveLength(3)
  expect(objectDiff(key, undefined, web(1), plainly)).toMatchObject({
    resource: 'deployments.apps',
    change: 'changed',
    lines: [],
    note: 'its earlier state is no longer kept',
  })
  expect(objectDiff('mesh/voters', null, web(1), plainly)).toBeUndefined()
})
