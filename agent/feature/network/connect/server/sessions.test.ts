/** The client's uplink and the node's sessions, over a WebSocket on loopback. */
import { afterEach, expect, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { clientCertificateOf } from '../../../../../api/auth/certificate-user.ts'
import { createCa, issueCertificate } from '../../../../../mesh/identity/certificate.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { TunnelReader } from '../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { dialWebSocket } from '../../../../../mesh/websocket/dial.ts'
import { WebSocketListener } from '../../../../../mesh/websocket/listener.ts'
import type { Path } from '../client/dialler.ts'
import { Uplink } from '../client/uplink.ts'
import { Channel } from '../protocol/channel.ts'
import { Sessions } from './sessions.ts'
import { limits, Usage } from './usage.ts'

const [nowMs, lifetimeMs] = [Date.now(), 3600_000]
const ca = await createCa('cluster', nowMs, 10 * lifetimeMs)
const issue = (issuer = ca) => issueCertificate(issuer, { commonName: 'alice', uses: ['client'], nowMs, lifetimeMs })
const [alice, second, foreign] = [
  await issue(),
  await issue(),
  await issue(await createCa('cluster', nowMs, 10 * lifetimeMs)),
]
const request = { type: 'dashboard' } as const
const errorOf = (promise: Promise<unknown>) => promise.then(() => 'no error', String)

const cleanups: (() => unknown)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

function setUp({ certificatePem: certificate, keyPem } = alice) {
  const [keyPair, clientKeys] = [NoiseSecretStream.keyPair(), NoiseSecretStream.keyPair()]
  const peer = keyPair.publicKey.toString('hex')
  const directory = { nodes: [{ key: peer, name: 's1', udp: [], webSocket: [] }], rendezvous: [], usesPublicDht: false }
  const state = { nowMs, isAccepted: true, upgrade: (_path: Path) => {} }
  const usage = new Usage()
  const sessions = new Sessions({
    nodeName: 's1',
    usage,
    log,
    nowMs: () => state.nowMs,
    clientCas: () => [ca.certificatePem],
    certificateIdOf: () => clientCertificateOf(new X509Certificate(alice.certificatePem).toLegacyObject())!.id,
    accepts: () => state.isAccepted,
    cluster: () => ({ directory, network: { domain: 'cluster.local', ranges: [] } }),
    serve: async (_caller, _request, tunnel) => void tunnel.on('data', (bytes) => tunnel.write(bytes)),
    idle() {},
  })
  const listener = new WebSocketListener({
    host: '127.0.0.1',
    port: 0,
    keyPair,
    log,
    isAllowed: () => true,
    accept: (stream, from) => sessions.accept(stream, () => from),
  })
  const streams: NoiseSecretStream[] = []
  const dial = async (pathKind: Path['pathKind']): Promise<Path> => {
    const stream = await dialWebSocket(`ws://127.0.0.1:${listener.port}/skein`, clientKeys, keyPair.publicKey, 60_000)
    streams.push(stream)
    return { stream, peer, pathKind }
  }
  const direct = Promise.withResolvers<void>()
  const uplink = new Uplink({
    profile: { certificate, keyPem, directory },
    createDialler: () => ({
      dial(_signal, upgraded) {
        state.upgrade = upgraded
        return dial('relayed')
      },
      async close() {},
    }),
    updated() {},
    connected: (_welcome, path) => path === 'udp' && direct.resolve(),
    disconnected() {},
  })
  const ended = errorOf(uplink.run())
  cleanups.push(
    () => void listener.close(),
    () => ended,
    () => uplink.stop(),
  )
  return { state, usage, sessions, uplink, ended, dial, streams, isDirect: direct.promise }
}

async function echo(tunnel: Tunnel): Promise<string> {
  const reader = new TunnelReader(tunnel)
  tunnel.write(Buffer.from('hello'))
  return `${await reader.chunk()}`
}

test.each([
  ['of another CA', foreign, 'is not valid'],
  ['without its key', { ...alice, keyPem: second.keyPem }, 'is not valid'],
  ['of another profile', second, 'does not know this profile'],
])('a certificate %s is refused', async (_name, credentials, reason) => {
  expect(await setUp(credentials).ended).toContain(reason)
})

test('the Noise key alone opens no stream', async () => {
  const channel = new Channel((await setUp().dial('udp')).stream, { message() {} })
  expect(await errorOf(channel.open(request))).toContain('not authenticated')
  channel.close('done')
})

test.each([
  ['revoked', { isAccepted: false }],
  ['expired', { nowMs: nowMs + 2 * lifetimeMs }],
])('the streams of a profile that is %s end', async (reason, change) => {
  const { uplink, state, sessions, ended } = setUp()
  const tunnel = await uplink.open(request)
  Object.assign(state, change)
  sessions.review()
  expect(await errorOf(echo(tunnel))).toStartWith('Error')
  expect(await ended).toContain(reason)
})

test('a stream that is opened while the session ends uses the next session', async () => {
  const { uplink, sessions } = setUp()
  await uplink.open(request)
  sessions.disconnect('the node is stopping')
  expect(await echo(await uplink.open(request))).toBe('hello')
})

test('a direct connection takes over, and the relayed connection closes after its last stream', async () => {
  const { uplink, state, dial, streams, isDirect } = setUp()
  const old = await uplink.open(request)
  state.upgrade(await dial('udp'))
  await isDirect
  const fresh = await uplink.open(request)
  expect(await echo(old)).toBe('hello')
  old.destroy()
  await new Promise<void>((resolve) => streams[0]!.once('close', () => resolve()))
  expect(await echo(fresh)).toBe('hello')
})

test('a quick node that gives no session does not hide the other nodes', async () => {
  const { dial } = setUp()
  const nodes = ['earlier-release', 'upgraded'].map((name) => ({ key: name, name, udp: [], webSocket: [] }))
  const uplink = new Uplink({
    profile: {
      ...alice,
      certificate: alice.certificatePem,
      directory: { nodes, rendezvous: [], usesPublicDht: false },
    },
    createDialler: (directory) => ({
      async dial() {
        const path = await dial('websocket')
        if (!directory.nodes.includes(nodes[0]!)) return path
        path.stream.destroy()
        return { ...path, peer: nodes[0]!.key }
      },
      async close() {},
    }),
    updated() {},
    connected() {},
    disconnected() {},
  })
  const ended = uplink.run()
  cleanups.push(
    () => ended,
    () => uplink.stop(),
  )
  expect(await echo(await uplink.open(request))).toBe('hello')
})

test("one user's limit does not affect another user", async () => {
  const { uplink, usage } = setUp()
  await Promise.all(Array.from({ length: limits.connections.user }, () => uplink.open(request)))
  expect(await errorOf(uplink.open(request))).toContain('alice has reached the limit')
  expect(usage.warnings()).toHaveLength(1)
  usage.take('connections', 'bob')()
})
