import { expect, test } from 'bun:test'
import { capabilities, capabilitiesAnnotation, hasCapability, lackOf } from '../../../api/object/capabilities.ts'
import { edgeLabel } from '../../../api/object/edge-node.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Role } from '../../../mesh/link/links.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { roomRejection } from '../../control/scheduler/filter/replicated-volume.ts'
import { SimulatedCluster } from '../../control/test/cluster.ts'
import type { InactiveFeature } from '../../framework/status.ts'
import { nodeFeatures } from '../features.ts'
import { capabilitiesText, start } from './capabilities.ts'

const { features } = nodeFeatures
/** The annotations as nodes store them. */
const stored = {
  peer: 'autonomy=ok,backup-volumes=ok,failover=ok,ingress=ok,load-balancer=ok,volume-holder=ok',
  edge: 'backup-volumes=ok,failover=ok,ingress=ok,load-balancer=ok',
}
const nodeOf = (role: Role, text: string, more = {}): Node => ({
  metadata: {
    labels: role === 'edge' ? { [edgeLabel]: 'true' } : {},
    annotations: { [capabilitiesAnnotation]: text, ...more },
  },
})
const ableOf = (node: Node) => capabilities.filter((name) => hasCapability(node, name))
const textOf = (role: Role, inactive: InactiveFeature[] = []) =>
  capabilitiesText({ role, features, running: { inactive, onChange: () => () => {} } })

test.each<Role>(['peer', 'edge'])('the role %s has what the manifests say, whatever a node claims', (role) => {
  expect(textOf(role)).toBe(stored[role] + (role === 'peer' ? ',update-pulls=ok' : ''))
  expect(
    ableOf(nodeOf(role, stored.peer))
      .map((name) => `${name}=ok`)
      .join(),
  ).toBe(stored[role])
})

test('nothing is published before the features have started or failed', () => {
  const names = features.map(({ name }) => name)
  expect(capabilities.filter((name) => names.indexOf(name) > names.indexOf('capabilities'))).toEqual([])
  expect(textOf('peer', [{ name: 'ingress', state: 'starting', message: '' }])).toBeUndefined()
})

test('an unused feature counts as failed while the network has failed', () => {
  expect(textOf('peer', [{ name: 'network', state: 'failed', message: '' }])).toContain('ingress=failed')
})

test('until it has published its list, a full peer has all capabilities and an edge node has none', () => {
  expect([ableOf({}), ableOf(nodeOf('edge', ''))]).toEqual([capabilities, []])
})

test('an unknown state is not healthy', () => {
  expect(lackOf(nodeOf('peer', 'other=ok,ingress=okay'), 'ingress')).toBe('failed')
})

test.each<[Role, string, string]>([
  ['edge', stored.peer, 'were edge nodes'],
  ['peer', 'volume-holder=failed', 'the feature volume-holder'],
  ['peer', stored.peer, 'enough free storage'],
])('the scheduler says why a volume does not fit: %s, %s', (role, text, reason) => {
  const node = nodeOf(role, text, { 'skein.local/volume-support': '{"modes":["copied"],"freeBytes":1}' })
  expect(roomRejection(node, [{ mode: 'copied', sizeBytes: 2 ** 30 }])?.reasons[0]).toContain(reason)
})

test('a node publishes a failure and its end', async () => {
  const cluster = await SimulatedCluster.start({ nodes: 0 })
  const all = cluster.client.resource(nodes)
  let changed = () => {}
  const inactive: InactiveFeature[] = [{ name: 'ingress', state: 'blocked', message: '' }]
  const onChange = (listener: () => void) => {
    changed = listener
    return () => {}
  }
  const sources = { features, running: { inactive, onChange }, assignment: { nodeName: 'one' }, log: silentLogger }
  const started = await start({ ...sources, role: 'peer', siteClient: () => cluster.client })
  try {
    await all.create({ metadata: { name: 'one' } })
    await cluster.until('failed', async () => lackOf(await all.get('one'), 'ingress') === 'failed')
    inactive.pop()
    changed()
    await cluster.until('recovered', async () => hasCapability(await all.get('one'), 'ingress'))
  } finally {
    await started.stop?.()
    await cluster.stop()
  }
})
