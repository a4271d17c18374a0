/** The manual's example for each provider, with claims in the form that the provider documents. */
import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { parseConfiguration } from './configuration.ts'

const page = await Bun.file(join(import.meta.dir, '../../../../../docs/reference/oidc.md')).text()
const head = 'apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\n'

function exampleFor(provider: string) {
  const yaml = page.split(`### ${provider}\n`)[1]!.split('```')[1]!.replace('yaml\n', '')
  return parseConfiguration(head + yaml, 'cluster.local').jwt[0]!
}

test('Authentik: the address need not be verified, and the final slash of the issuer is not doubled', () => {
  const { source, mapClaims } = exampleFor('Authentik')
  const claims = { sub: 'ann', email: 'ann@example.com', email_verified: false, groups: ['ops'] }
  expect(mapClaims(claims)).toMatchObject({ name: 'sso:ann', groups: ['sso:ops'] })
  expect(source.discoveryUrl).toEndWith('/o/skein/.well-known/openid-configuration')
})

test('Entra ID: no address is needed, and too many groups are explained', () => {
  const { mapClaims } = exampleFor('Microsoft Entra ID')
  expect(mapClaims({ sub: 'x', oid: '1', groups: ['2'] })).toMatchObject({ name: 'sso:1', groups: ['sso:2'] })
  expect(() => mapClaims({ oid: '1', _claim_names: { groups: 'src1' } })).toThrow(
    expect.objectContaining({ why: expect.stringContaining('fewer groups') }),
  )
})

test('Google: only accounts of the domain are accepted', () => {
  const { mapClaims } = exampleFor('Google')
  const claims = { sub: '1', email: 'ann@example.com', email_verified: true }
  expect(mapClaims({ ...claims, hd: 'example.com' }).name).toBe('sso:ann@example.com')
  expect(() => mapClaims(claims)).toThrow(expect.objectContaining({ why: expect.stringContaining('claim hd') }))
})
