import { afterEach, beforeEach, expect, test } from 'bun:test'
import { SiteSwitch } from '../../../api/client/site-switch.ts'
import { Replica } from '../../../api/remote/replica.ts'
import { secrets } from '../../../api/schema/generated/resources.ts'
import { silentLogger as log } from '../../../mesh/logger/logger.ts'
import type { Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { startTestServer } from '../../../test/kubectl/test-server.ts'
import { failureOf } from '../../../test/lab/failure.ts'
import { until } from '../../../test/lab/until.ts'
import { adminCall, handle } from '../admin-rpc.ts'
import { defineFeature, type Use } from '../feature.ts'
import { FeatureList } from './feature-list.ts'
import { createInformerOnUse } from './informer-on-use.ts'
import { RunningFeatures } from './running-features.ts'

type Take = Parameters<Tunnels['accept']>[1]

const pingCall = adminCall('ping').returns<string>()
const marked: Use = {
  objects: [{ resource: secrets, namespace: 'default', matches: ({ metadata }) => metadata.labels?.use === 'yes' }],
  calls: [pingCall],
  peerCalls: [{ purpose: 'ping' }],
}

let server: Awaited<ReturnType<typeof startTestServer>>
let running: RunningFeatures
let events: string[]
let purposes: Map<string, { take: Take }>
beforeEach(async () => {
  server = await startTestServer()
  running = new RunningFeatures({ role: 'peer', signal: new AbortController().signal, log })
  events = []
  purposes = new Map()
})
afterEach(() => running.stop().then(() => server.stop()))

async function startNode(use: Use, beforeStart?: () => Promise<void>): Promise<void> {
  const tunnels = { purposes, accept: (purpose: string, take: Take) => purposes.set(purpose, { take }) }
  const start = async () => {
    await beforeStart?.()
    tunnels.accept('ping', () => void events.push('peer call'))
    return { admin: [handle(pingCall, () => 'pong')], stop: async () => void events.push('stop') }
  }
  const feature = defineFeature({
    name: 'rare',
    use: async () => ({ use: () => use }),
    async load() {
      events.push('load')
      return { start }
    },
    edge: 'same',
  })
  await running.start(FeatureList.of<object>().optional(feature), { localApi: server.api, mesh: { tunnels } })
}

const createSecret = (use: string) =>
  server.client.resource(secrets, 'default').create({ metadata: { name: use, labels: { use } } })

test('a feature is loaded with its first object, and the node stays ready', async () => {
  const starting = Promise.withResolvers<void>()
  await createSecret('no')
  await startNode(marked, () => starting.promise)
  await createSecret('never')
  expect(events).toEqual([])
  await createSecret('yes')
  await running.firstUses.get('rare')
  await until('it is loaded', () => events.length > 0)
  expect(await running.status()).toMatchObject({ inactiveFeatures: [], warnings: [] })
  starting.resolve()
  expect(await running.admin.call(pingCall)).toBe('pong')
  await running.stop()
  expect(events).toEqual(['load', 'stop'])
})

test('a feature that is in use starts with the node', async () => {
  await createSecret('yes')
  await startNode(marked)
  expect(events).toEqual(['load'])
})

test('calls wait for one start', async () => {
  await startNode(marked)
  const peerCall = purposes.get('ping')!.take({} as never, { purpose: 'ping' }, '')
  expect(await Promise.all([running.admin.call(pingCall), peerCall])).toEqual(['pong', undefined])
  expect(events).toEqual(['load', 'peer call'])
})

test('a call gets the reason of a failed start, and the status names it', async () => {
  await startNode(marked, () => Promise.reject(new Error('broken')))
  const message = 'the feature rare is not running: broken'
  expect(await failureOf(running.admin.call(pingCall))).toMatchObject({ name: 'AdminRefusal', message })
  expect((await running.status()).warnings).toMatchObject([{ line: message }])
})

test('a feature starts when the node switches to a branch', async () => {
  const branch = new SiteSwitch(() => server.client)
  await startNode({ ...marked, branch })
  expect(events).toEqual([])
  branch.follow(() => server.client)
  await until('it is loaded', () => events.length > 0)
})

test('an informer starts with its first object, and a later one is synced with it', async () => {
  let requests = 0
  const resource: typeof server.client.resource = (...selection) => {
    requests++
    return server.client.resource(...selection)
  }
  const client = Object.assign(Object.create(server.client), { resource })
  const open = () =>
    createInformerOnUse(server.api.registry, client, secrets, { namespace: 'default', name: 'yes', log })
  const early = open()
  early.addHandler({ added: ({ metadata }) => void events.push(metadata!.name!) })
  await early.synced()
  await createSecret('no')
  expect(requests).toBe(0)
  await createSecret('yes')
  await until('the handler is called', () => events.length > 0)
  const late = open()
  await late.synced()
  expect([events, late.list().length]).toEqual([['yes'], 1])
  for (const informer of [early, late]) informer.stop()
})

test('on an edge node, an informer is not synced before the first state has arrived', async () => {
  const replica = new Replica()
  const open = (name: string) =>
    createInformerOnUse(replica, server.client, secrets, { namespace: 'default', name, log })
  const [used, unused, stopped] = [open('yes'), open('no'), open('yes')]
  const counts = Promise.all([used, unused].map((one) => one.synced().then(() => one.list().length)))
  stopped.stop()
  expect(await failureOf(stopped.synced())).toMatchObject({ message: 'the informer of secrets was stopped' })
  // The replica does not get this one, so an informer that lists it was started without a reason.
  await createSecret('no')
  const object = (await createSecret('yes')) as never
  replica.apply({ revision: 1, entries: [{ resource: 'secrets', digest: 'a', object }], removed: [] })
  expect(await counts).toEqual([1, 0])
  for (const informer of [used, unused]) informer.stop()
})
