import { beforeAll, expect, test } from 'bun:test'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { until } from '../../../../test/lab/until.ts'
import { linkedMembers, type Peers } from '../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../framework/test/peers.ts'
import type { ImageSharing } from '../../../worker/image/sharing/image-sharing.ts'
import { grantOf } from '../../../worker/image/sharing/peers.ts'
import { serveEdgeNodes } from './edge-serve.ts'
import { edgeCalls } from './peer-rpc.ts'

const login = { username: 'shop', password: 'secret' }
const grant = grantOf('salt', login)
const secret = { data: { '.dockerconfigjson': btoa(JSON.stringify({ auths: { 'r.test': login } })) } }
const blob = (digest: string) => ({ digest, size: 1 })
const entries = Object.entries({ open: ['public'], closed: [grant, 'of another user'] }).map(([name, grants]) => ({
  name: `r.test/${name}:1`,
  root: blob(`${name}-index`),
  digests: [`${name}-layer`],
  grants,
}))
const documents: Record<string, object> = {
  'open-index': { manifests: [{ ...blob('closed-index'), platform: { os: 'plan9' } }, blob('open-manifest')] },
  'open-manifest': { config: blob('open-config') },
}
const ofOpen = ['open-index', 'open-manifest', 'open-config', 'open-layer']
const ofClosed = ['closed-index', 'closed-layer']
const digests = [...ofOpen, ...ofClosed]
const [peer, edge] = linkedPeers(2, 0).all as [Peers, Peers]
let bound: Pod

const pod = (image: string, namespace = 'shop', nodeName = 's2'): Pod => ({
  metadata: { namespace },
  spec: { nodeName, containers: [{ name: 'c', image: `r.test/${image}` }], imagePullSecrets: [{ name: 'login' }] },
})

beforeAll(async () => {
  Object.assign(peer.links, { roleOf: () => 'edge' })
  const view = {
    list: () => [bound],
    get: (_: unknown, namespace: string) => (namespace === 'shop' ? { object: secret } : undefined),
  }
  const sharing = {
    catalogue: { salt: 'salt', list: async () => entries },
    store: { sizeOf: async () => 1, readJson: async (digest: string) => documents[digest] ?? {} },
  }
  serveEdgeNodes({
    peers: peer,
    bulkTunnels: peer.tunnels,
    edgeName: (key) => key,
    view: () => view as unknown as ClusterView,
    shared: () => sharing as unknown as ImageSharing,
    async *send({ digest }) {
      yield Buffer.from(JSON.stringify(digest))
    },
  })
  await until('the edge node is linked', () => linkedMembers(edge).length >= 2)
})

test.each<[string, Pod, string[]]>([
  ['a public image', pod('open:1'), ofOpen],
  ['another tag', pod('open:2'), []],
  ['a private image, with its pull secret', pod('closed:1'), ofClosed],
  ["another namespace's private image", pod('closed:1', 'guests'), []],
  ["another node's pod", pod('open:1', 'shop', 's1'), []],
  ['a finished pod', { ...pod('open:1'), status: { phase: 'Succeeded' } }, []],
  ['a mirror pod', { ...pod('open:1'), metadata: { annotations: { 'kubernetes.io/config.mirror': 'x' } } }, []],
])('the blobs that an edge node gets for %s', async (_, given, expected) => {
  bound = given
  const sent = digests.map((digest) => edgeCalls.blob.ask(edge.tunnels, 's1', { digest, offset: 0 }).catch(() => []))
  expect<string[]>((await Promise.all(sent)).flat()).toEqual(expected)
  const { sizes } = await edgeCalls.query.ask(edge.tunnels, 's1', { digests })
  expect(Object.keys(sizes)).toEqual(expected.filter((digest) => digest.endsWith('layer')))
})

test('an edge node learns nothing of other credentials and images', async () => {
  bound = pod('closed:1')
  const { images, holdings } = await edgeCalls.query.ask(edge.tunnels, 's1', { name: 'r.test/closed:1', digests })
  expect([...images, ...holdings].map(({ grants }) => grants)).toEqual([[grant], [grant]])
  for (const call of [edgeCalls.query, edgeCalls.holders])
    expect(await call.ask(edge.tunnels, 's1', { name: 'r.test/open:1' }).catch(String)).toContain('its own pods')
})
