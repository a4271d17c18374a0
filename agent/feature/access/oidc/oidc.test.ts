import { afterEach, beforeEach, expect, test } from 'bun:test'
import { decodeJwt, SignJWT, UnsecuredJWT } from 'jose'
import { noRevocations } from '../../../../api/auth/revocations.ts'
import { configmaps, secrets } from '../../../../api/schema/generated/resources.ts'
import { type Clock, systemClock } from '../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from '../../../../test/kubectl/test-server.ts'
import { messageOf } from '../../../../test/lab/failure.ts'
import { until } from '../../../../test/lab/until.ts'
import { AdminRegistry } from '../../../framework/admin-rpc.ts'
import { collectState } from '../../../framework/state/declaration.ts'
import { checkCall, statusCall } from './rpc.ts'
import { state } from './settings.ts'
import { start } from './start.ts'
import { newKey, startFakeProvider } from './test/fake-provider.ts'
import { configurationFor, signInSecret } from './test/objects.ts'

const minuteMs = 60_000
const assignment = { nodeName: 's1', clusterDomain: 'cluster.local', dnsAddress: '' }
let elapsedMs = 0
const clock: Clock = { ...systemClock, nowMs: () => Date.now() + elapsedMs, monotonicMs: () => elapsedMs }
let api: TestServer
let provider: Awaited<ReturnType<typeof startFakeProvider>>
let feature: Awaited<ReturnType<typeof start>>

async function startFeature() {
  const mesh = { consensus: { clock, status: { role: 'leader' } } }
  feature = await start({
    assignment,
    mesh,
    cluster: { store: api.store },
    localApi: api.api,
    revocations: noRevocations,
    log: silentLogger,
  })
}

beforeEach(async () => {
  elapsedMs = 0
  provider = await startFakeProvider(clock.nowMs)
  api = await startTestServer({ checks: collectState(state(assignment)).checks })
  await api.client.resource(configmaps, 'kube-system').create(configurationFor(provider))
  await startFeature()
  await status()
})
afterEach(async () => {
  await feature.stop!()
  await api.stop()
  await provider.stop()
})

const status = async () => (await new AdminRegistry(feature.admin).call(statusCall))!
const check = async (token: string | Promise<string>) =>
  new AdminRegistry(feature.admin).call(checkCall, { token: await token }).then(
    (user) => user!.name,
    (error: Error) => error.message,
  )
const goDown = () => Object.assign(provider.state, { respond: () => new Response('', { status: 503 }) })

async function configure(options: Parameters<typeof configurationFor>[1]) {
  await api.client.resource(configmaps, 'kube-system').update(configurationFor(provider, options))
  return status()
}

test('a token needs the right signature, issuer, audience and times', async () => {
  const good = await provider.token({ aud: ['other', 'skein'] })
  expect(await check(good)).toBe('sso:ann')
  expect(await check(provider.token({ aud: 'skein-2' }))).toContain('audience')
  expect(await check(provider.token({ iss: `${provider.url}/` }))).toContain('configured issuer')
  expect(await check(provider.token({ exp: undefined }))).toContain('no valid exp')
  expect(await check(provider.token({ nbf: Date.now() }))).toContain('not valid yet')
  expect(await check(provider.token({}, await newKey('first')))).toContain('no known key')
  expect(await check(new UnsecuredJWT(decodeJwt(good)).encode())).toContain('no known key')
  expect(
    await check(new SignJWT(decodeJwt(good)).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.alloc(32))),
  ).toContain('no known key')
  elapsedMs += 61 * minuteMs
  expect(await check(good)).toContain('expired')
})

test('a new key is fetched at first use, unknown keys share one fetch, and a withdrawn key stops working', async () => {
  const { state } = provider
  const old = await provider.token()
  state.keys.push(await newKey(undefined), await newKey('rsa', 'PS256'))
  state.keyFetches = 0
  elapsedMs += minuteMs
  expect(await Promise.all(state.keys.map((key) => check(provider.token({}, key))))).toEqual(Array(3).fill('sso:ann'))
  await check(provider.token({}, await newKey('unknown')))
  expect([await check(old), state.keyFetches]).toEqual(['sso:ann', 1])
  state.keys.shift()
  elapsedMs += 11 * minuteMs
  await until('the old key is refused', async () => (await check(old)).includes('no known key'))
})

test('stored keys work after a restart without the provider, and unchanged keys are not written again', async () => {
  await until('the keys are stored', async () => (await api.store.list('oidc/')).entries.length === 1)
  const { revision } = api.store
  await status()
  goDown()
  await feature.stop!()
  await startFeature()
  expect(await check(provider.token())).toBe('sso:ann')
  expect((await status()).issuers).toMatchObject([{ keyIds: ['first'], problem: expect.stringContaining('503') }])
  expect(await feature.warnings!()).toMatchObject([{ code: 'oidc-provider-unreachable' }])
  expect(api.store.revision).toBe(revision)
})

test("a provider's wrong responses and certificates are reported", async () => {
  const cases: [() => Response, string][] = [
    [() => Response.json({ issuer: 'other' }), 'must be exactly that'],
    [
      () => Response.json({ issuer: provider.url, jwks_uri: provider.url.replace('https', 'http') }),
      'expected an https',
    ],
    [() => Response.json({ issuer: provider.url, jwks_uri: provider.url }), 'not a key set'],
    [() => Response.redirect('/again'), 'status 302'],
    [() => new Response(Buffer.alloc(600_000)), 'larger than'],
  ]
  for (const [respond, problem] of cases) {
    provider.state.respond = respond
    expect((await status()).issuers[0]!.problem).toContain(problem)
  }
  provider.state.respond = undefined
  const { issuers } = await configure({ issuer: { certificateAuthority: '' } })
  expect(issuers).toMatchObject([{ keyIds: [], problem: expect.stringContaining('certificate') }])
})

test('a changed configuration applies to tokens that were accepted before', async () => {
  const token = await provider.token()
  expect(await check(token)).toBe('sso:ann')
  await configure({ issuer: { audiences: ['other'] } })
  expect(await check(token)).toContain('audience')
  expect((await configure({ root: { unknown: 1 } })).problems[0]).toContain('unknown field')
  expect(await check(token)).toContain('configured issuer')
})

test('the API refuses a wrong configuration, and a writer who may not impersonate', async () => {
  const replace = async (issuer: object, ...flags: string[]) =>
    (
      await api.kubectlWith(
        { input: JSON.stringify(configurationFor(provider, { issuer })) },
        'replace',
        '--validate=false',
        '-f-',
        ...flags,
      )
    ).stderr
  expect(await replace({ audience: 'a' })).toContain('jwt[0].issuer.audience: unknown field')
  await api.kubectl('create', 'clusterrole', 'operator', '--verb=*', '--resource=configmaps')
  await api.kubectl('create', 'clusterrolebinding', 'operator', '--clusterrole=operator', '--user=operator')
  expect(await replace({ audiences: ['a'] }, '--as=operator')).toContain('permission to impersonate')
  expect(await replace({ audiences: ['a'] })).toBe('')
}, 60_000)

async function signIn(change = (query: string) => query) {
  const { url, finish } = await feature.gives!.singleSignOn.begin('work', 'https://dashboard.test/')
  const response = await fetch(url, { redirect: 'manual', tls: { ca: provider.ca }, keepalive: false })
  return finish(change(new URL(response.headers.get('location')!).search))
}

test('the code flow checks state and nonce, and renews the token until the provider is unreachable', async () => {
  for (const [name, clientId] of [
    ['work', 'skein'],
    ['wrong', 'other'],
  ] as const)
    await api.client.resource(secrets, 'kube-system').create(signInSecret(name, { issuer: provider.url, clientId }))
  expect(await status()).toMatchObject({ signIn: ['work'], problems: [expect.stringContaining('audiences')] })
  expect(await messageOf(signIn((query) => `${query}x`))).toContain('state')
  expect(await messageOf(signIn((query) => `${query}&error=access_denied`))).toContain('access_denied')
  provider.state.claims = { nonce: 'other' }
  expect(await messageOf(signIn())).toContain('nonce')
  provider.state.claims = {}
  const grant = await signIn()
  const afterAnHour = async () => {
    elapsedMs += 61 * minuteMs
    await Promise.all([grant.keepFresh(), grant.keepFresh()])
    return check(grant.token)
  }
  expect([await afterAnHour(), await afterAnHour()]).toEqual(['sso:ann', 'sso:ann'])
  await status()
  goDown()
  expect(await afterAnHour()).toContain('expired')
  expect(await messageOf(signIn())).toContain('cannot reach the provider')
})

test('a sign-in at Google asks for offline access with its own parameters', async () => {
  const scopes = 'openid offline_access email'
  const parametersAt = async (issuer: string) => {
    const endpoints = {
      issuer,
      jwks_uri: provider.url,
      authorization_endpoint: provider.url,
      keys: [provider.state.keys[0]!.jwk],
    }
    provider.state.respond = () => Response.json(endpoints)
    await configure({ issuer: { url: issuer, discoveryURL: `${provider.url}/discovery` } })
    const name = new URL(issuer).hostname
    await api.client.resource(secrets, 'kube-system').create(signInSecret(name, { issuer, clientId: 'skein', scopes }))
    const { searchParams } = new URL((await feature.gives!.singleSignOn.begin(name, 'https://dashboard.test/')).url)
    return ['scope', 'access_type', 'prompt'].map((key) => searchParams.get(key))
  }
  expect(await parametersAt('https://id.example')).toEqual([scopes, null, null])
  expect(await parametersAt('https://accounts.google.com')).toEqual(['openid email', 'offline', 'consent'])
})

test('the check accepts 500 groups, and reports a token that is too large for the API', async () => {
  const withGroups = (length: number) => provider.token({ groups: Array(length).fill('g'.repeat(64)) })
  expect(await check(withGroups(500))).toBe('sso:ann')
  expect(await check(withGroups(600))).toContain('the limit is 48000')
})
