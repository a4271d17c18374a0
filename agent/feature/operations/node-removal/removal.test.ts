import { afterEach, beforeEach, expect, test } from 'bun:test'
import {
  deployments,
  nodes,
  persistentvolumes,
  poddisruptionbudgets,
  pods,
} from '../../../../api/schema/generated/resources.ts'
import { failureOf } from '../../../../test/lab/failure.ts'
import { adminHandlers } from '../../../cluster/admin.ts'
import { nodeDataCall, removeNodeCall } from '../../../cluster/rpc.ts'
import { SimulatedCluster } from '../../../control/test/cluster.ts'
import { AdminRegistry, handle } from '../../../framework/admin-rpc.ts'
import { drainAndRemove } from './removal.ts'

const name = 'node-0'
const labels = { app: 'web' }
const containers = [{ name: 'web', image: 'web:1' }]
let cluster: SimulatedCluster
let admin: AdminRegistry
let members: { name: string; key: string; joinedMs: number }[]
let data: string[]

beforeEach(async () => {
  cluster = await SimulatedCluster.start({ nodes: 1 })
  data = []
  members = ['self', name].map((name) => ({ name, key: name, joinedMs: 0 }))
  const find = (name: string) => members.find((member) => member.name === name)
  const addresses = () => ({ udp: [], webSocket: [] })
  const membership = {
    members,
    nodes: members,
    member: find,
    nodeNamed: find,
    awaited: [],
    awaitedNamed: () => undefined,
    addresses,
    change: async () => members.pop(),
  }
  const status = { configuration: { voters: ['self'], outgoing: [], learners: [] } }
  const mesh = {
    links: { self: 'self', status: () => [{ peer: name, state: 'connected' }] },
    consensus: { status },
    remembered: {},
  }
  admin = new AdminRegistry([handle(nodeDataCall, () => data)])
  admin.add(adminHandlers({ mesh, cluster: { membership }, running: { admin } } as never))
})
afterEach(() => cluster.stop())

function remove(request: { name?: string; force?: boolean; timeoutMs?: number } = {}): Promise<string[]> {
  const sources = { client: cluster.client, admin, signal: new AbortController().signal, roundMs: 5 }
  return Array.fromAsync(drainAndRemove(sources, { name, timeoutMs: 60_000, ...request }))
}

const refusal = async (removal: Promise<unknown>) => String(await failureOf(removal))
const allNodes = async () => (await cluster.client.resource(nodes).list()).items
const placed = async () => (await cluster.client.resource(pods).list({ fieldSelector: `spec.nodeName=${name}` })).items

async function createVolume(claimName: string, annotations = {}): Promise<void> {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In' as const, values: [name] }]
  await cluster.client.resource(persistentvolumes).create({
    metadata: { name: 'disk', annotations },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: '/data' },
      claimRef: { namespace: 'default', name: claimName },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  })
}

test('a drain respects a disruption budget, and then removes the pods, the member and the Node', async () => {
  const [metadata, selector] = [{ name: 'web' }, { matchLabels: labels }]
  const template = { metadata: { labels }, spec: { containers } }
  const budgets = cluster.client.resource(poddisruptionbudgets, 'default')
  await budgets.create({ metadata, spec: { selector, minAvailable: 1 } })
  await cluster.client.resource(deployments, 'default').create({ metadata, spec: { selector, template } })
  await cluster.until('running', async () => (await placed())[0]?.status?.phase === 'Running')
  expect(await refusal(remove({ timeoutMs: 0 }))).toContain('disruption budget')
  expect(members).toHaveLength(2)
  await budgets.delete('web')
  await remove()
  expect([members.length, await allNodes(), await placed()]).toEqual([1, [], []])
})

test('what cannot move is refused before anything changes, unless forced', async () => {
  await cluster.client
    .resource(pods, 'default')
    .create({ metadata: { name: 'bare' }, spec: { containers, nodeName: name } })
  await createVolume('db')
  expect(await refusal(remove())).toContain('the local volume of PVC default/db, pod default/bare')
  expect(await refusal(remove({ name: 'self' }))).toContain('is this node')
  expect(await refusal(remove({ name: 'typo' }))).toContain('no node is named typo')
  expect((await allNodes())[0]!.spec?.unschedulable).toBeFalsy()
  await remove({ force: true })
  expect(await allNodes()).toEqual([])
})

test('a bind mount that stays on the node is named', async () => {
  await createVolume('bind..data', { 'skein.local/bind-mount': 'project' })
  expect((await remove())[0]).toContain('the bind mount /data of the Compose project default stays on node-0')
  expect(await allNodes()).toEqual([])
})

test("only --force removes a volume's primary", async () => {
  data = ['the primary of PVC shop/db']
  expect(await refusal(admin.call(removeNodeCall, { name }))).toContain('PVC shop/db')
  expect(await refusal(remove({ timeoutMs: 0 }))).toContain('PVC shop/db')
  expect(members).toHaveLength(2)
  await admin.call(removeNodeCall, { name, force: true })
  expect(members).toHaveLength(1)
  await remove({ force: true, timeoutMs: 0 })
  expect(await allNodes()).toEqual([])
})

test('an unreachable node is not waited for, and its data still needs --force', async () => {
  data = ['the primary of PVC shop/db']
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] }
  await cluster.client.resource(nodes).patch(name, { status }, { type: 'merge' }, 'status')
  expect(await refusal(remove())).toContain('skein volumes promote')
  expect(await remove({ force: true })).toContain('node-0 is unreachable, so its pods are deleted with it')
})
