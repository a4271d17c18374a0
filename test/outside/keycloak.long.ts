/** OIDC against Keycloak, with kubectl and Chromium, on three nodes. The node s3 cannot reach Keycloak. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { decodeProtectedHeader } from 'jose'
import type { Browser } from 'playwright-core'
import { minFetchGapMs } from '../../agent/feature/access/oidc/provider.ts'
import { configurationFor, signInSecret } from '../../agent/feature/access/oidc/test/objects.ts'
import { pageLink, Visit } from '../dashboard/visit.ts'
import { openStream } from '../kubectl/open-stream.ts'
import { openBrowser } from '../lab/browser.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { messageOf } from '../lab/failure.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { Keycloak, password } from './keycloak-server.ts'
import { OutsideHost } from './outside-host.ts'

setDefaultTimeout(900_000)

const dashboard = 'http://127.0.0.1:6480/'
const shortLifeSeconds = 10
let cluster: ClusterOfThree
let outside: OutsideHost
let keycloak: Keycloak
let browser: Browser
let s1: Server
let issuer: string

const client = (clientId: string, lifeSeconds: number) => ({
  clientId,
  redirectUris: [dashboard],
  directAccessGrantsEnabled: true,
  attributes: { 'pkce.code.challenge.method': 'S256', 'access.token.lifespan': String(lifeSeconds) },
  protocolMappers: [
    {
      name: 'groups',
      protocol: 'openid-connect',
      protocolMapper: 'oidc-group-membership-mapper',
      config: { 'claim.name': 'groups', 'full.path': 'false', 'id.token.claim': 'true' },
    },
  ],
})
const user = (username: string) => ({
  username,
  enabled: true,
  firstName: username,
  lastName: 'Test',
  email: `${username}@shop.test`,
  emailVerified: true,
  groups: ['ops'],
  credentials: [{ type: 'password', value: password }],
})

beforeAll(async () => {
  cluster = await ClusterOfThree.open('keycloak', { images: ['busybox'] })
  s1 = cluster.servers[0]!
  outside = await OutsideHost.open(cluster.lab, [])
  await cluster.servers[2]!.host.output(['ip', 'route', 'add', 'unreachable', outside.address])
  keycloak = await Keycloak.start(outside)
  await keycloak.admin('POST', '', {
    realm: 'shop',
    enabled: true,
    revokeRefreshToken: true,
    groups: [{ name: 'ops' }],
    users: ['ann', 'bob'].map(user),
    clients: [
      { ...client('skein', 1800), publicClient: true },
      { ...client('dashboard', shortLifeSeconds), secret: password },
    ],
  })
  issuer = `${keycloak.origin}/realms/shop`
  const ca = await Bun.file(outside.path('ca.crt')).text()
  const items = [
    configurationFor(
      { url: issuer, ca },
      { claim: 'email', issuer: { audiences: ['skein', 'dashboard'], audienceMatchPolicy: 'MatchAny' } },
    ),
    signInSecret('public', { issuer, clientId: 'skein' }),
    signInSecret('confidential', { issuer, clientId: 'dashboard', clientSecret: password }),
  ]
  await s1.kubectl(['create', '-f-'], { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
  await s1.kubectl(['create', 'clusterrolebinding', 'ops', '--clusterrole=cluster-admin', '--group=sso:ops'])
  await s1.kubectl(['create', 'deployment', 'till', '--image=skein.local/busybox:1', '--', 'sleep', '100000'])
  await s1.kubectl(['rollout', 'status', 'deployment/till'])
  await pageLink(s1)
  browser = await openBrowser(s1.host)
})

afterAll(async () => {
  await browser?.close()
  await outside?.close()
  await cluster?.close()
})

const idToken = async (name: string) => (await keycloak.tokens('shop', 'skein', name)).id_token
const accepts = (server: Server, token: string) =>
  server.kubectl([`--token=${token}`, 'get', '--raw=/metrics']).then(Boolean, () => false)
const onAllNodes = (token: string, isAccepted: boolean) =>
  untilEqual(
    'accepted',
    () => Promise.all(cluster.servers.map((server) => accepts(server, token))),
    Array(3).fill(isAccepted),
  )

async function signIn(button: string, name: string): Promise<Visit> {
  const visit = await Visit.open(browser, `${dashboard}#/object/deployments.apps/default/till/terminal`)
  await visit.click(`Continue with ${button}`)
  await visit.page.fill('#username', name)
  await visit.page.fill('#password', password)
  await visit.page.click('#kc-login')
  await visit.sees('Open a shell')
  return visit
}

async function openShell(visit: Visit): Promise<void> {
  await visit.click('Open a shell')
  await visit.sees('#', '.xterm-rows')
}

test('kubectl gets an ID token with its refresh token, and all nodes accept ID tokens', async () => {
  await onAllNodes(await idToken('ann'), true)
  const tokens = await keycloak.tokens('shop', 'skein', 'ann')
  const settings = [
    `idp-issuer-url=${issuer}`,
    'client-id=skein',
    `refresh-token=${tokens.refresh_token}`,
    `idp-certificate-authority=${outside.path('ca.crt')}`,
  ]
  await s1.kubectl([
    'config',
    'set-credentials',
    'sso',
    '--auth-provider=oidc',
    ...settings.map((one) => `--auth-provider-arg=${one}`),
  ])
  expect(await s1.kubectl(['--user=sso', 'auth', 'whoami'])).toMatch(/sso:ann@shop.test\nGroups +\[sso:ops/)
  expect(await accepts(s1, tokens.refresh_token)).toBe(false)
})

test('a dashboard session outlives its ID token, and ends after a sign-out at Keycloak', async () => {
  const visit = await signIn('confidential', 'ann')
  await Bun.sleep(2.5 * shortLifeSeconds * 1000)
  await openShell(visit)
  const [ann] = await keycloak.admin<{ id: string }[]>('GET', '/shop/users?username=ann')
  await keycloak.admin('POST', `/shop/users/${ann!.id}/logout`)
  await visit.sees('Sign in to Skein')
  await visit.close()
})

test("a revocation ends an OIDC user's execs and dashboard shell", async () => {
  const visit = await signIn('public', 'bob')
  await openShell(visit)
  const token = await idToken('bob')
  const exec = [
    'kubectl',
    '--kubeconfig',
    s1.kubeconfig,
    `--token=${token}`,
    'exec',
    '-i',
    'deployment/till',
    '--',
    'sh',
    '-c',
    'echo open; cat',
  ]
  const execs = await Promise.all(cluster.servers.map(({ host }) => openStream(host.command(exec))))
  const startMs = performance.now()
  const ends = [
    ...execs.map(({ exited }) => exited),
    visit.page.waitForEvent('request', (request) => request.isNavigationRequest()),
  ]
  const times = Promise.all(ends.map((end) => end.then(() => Math.round(performance.now() - startMs))))
  await cluster.servers[1]!.ask('user', 'revoke', 'sso:bob@shop.test')
  console.log(`ms until three execs and the dashboard session had ended: ${await times}`)
  await visit.sees('Sign in to Skein')
  await onAllNodes(await idToken('bob'), false)
  await visit.close()
})

test('a new signing key works at its first use, and a deleted key is refused', async () => {
  const old = await idToken('ann')
  const components = await keycloak.admin<{ id: string; providerId: string }[]>('GET', '/shop/components')
  const { id, ...first } = components.find(({ providerId }) => providerId === 'rsa-generated')!
  await keycloak.admin('POST', '/shop/components', { ...first, name: 'next', config: { priority: ['200'] } })
  const fresh = await idToken('ann')
  expect(decodeProtectedHeader(fresh).kid).not.toBe(decodeProtectedHeader(old).kid)
  await Bun.sleep(minFetchGapMs)
  expect(await accepts(s1, fresh)).toBe(true)
  for (const token of [fresh, old]) await onAllNodes(token, true)
  await keycloak.admin('DELETE', `/shop/components/${id}`)
  await s1.ask('oidc', 'status')
  await onAllNodes(old, false)
})

test('while Keycloak hangs, tokens work, even on a node that restarts cut off', async () => {
  const token = await idToken('ann')
  const leader = await cluster.leader()
  keycloak.signal('SIGSTOP')
  await onAllNodes(token, true)
  await Promise.all([leader, s1].map((server) => messageOf(server.ask('oidc', 'status'))))
  await until('a warning', async () => JSON.stringify(await leader.status()).includes('oidc-provider-unreachable'))
  const visit = await Visit.open(browser, dashboard)
  await visit.click('Continue with public')
  await visit.sees('cannot reach the provider')
  const s2 = cluster.servers[1]!
  await s2.end('SIGKILL')
  await cluster.cutOff(s2)
  await s2.start()
  await until('the restarted node accepts the token', () => accepts(s2, token))
  keycloak.signal('SIGCONT')
  expect(await s1.ask('oidc', 'status')).toContain(' ok')
})
