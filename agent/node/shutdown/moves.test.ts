import { expect, test } from 'bun:test'
import type { StoredObjects } from '../../../api/object/object-check.ts'
import type { Node, Pod, Volume } from '../../../api/schema/generated/types/core-v1.ts'
import { planMoves } from './moves.ts'

const owner = (kind: string, name = kind) => [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }]
const node = (name: string, { site = 'room', reason = 'KubeletReady', pods = '9' } = {}): Node => ({
  metadata: { name, labels: { 'skein.local/site': site } },
  status: { allocatable: { pods }, conditions: [{ type: 'Ready', status: 'True', reason }] },
})
const pod = (kind?: string, volume?: Omit<Volume, 'name'>, name = kind): Pod => ({
  metadata: {
    namespace: 'default',
    name: 'pod',
    uid: crypto.randomUUID(),
    ownerReferences: kind ? owner(kind, name) : [],
  },
  spec: { nodeName: 'self', containers: [], volumes: volume ? [{ name: 'data', ...volume }] : [] },
})
const claim = (claimName: string) => ({ persistentVolumeClaim: { claimName } })
const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'disk', operator: 'Exists' }] }] } }

function outcomes(pods: Pod[], other = node('other'), cutOffLabels?: object): string[] {
  const get = ({ resource }: { resource: string }, _: string, name: string) => {
    const objects: Record<string, object> = {
      namespaces: { metadata: { labels: cutOffLabels } },
      replicasets: { metadata: { ownerReferences: owner('Deployment', name) } },
      deployments: { spec: { strategy: { type: name === 'singleton' ? 'Recreate' : 'RollingUpdate' } } },
      persistentvolumeclaims: { spec: { volumeName: name } },
      persistentvolumes: { spec: name === 'local' ? { nodeAffinity } : {} },
    }
    return name ? { object: objects[resource] } : undefined
  }
  const list = ({ resource }: { resource: string }) => (resource === 'nodes' ? [node('self'), other] : pods)
  return planMoves({ get, list } as StoredObjects, 'self', pods, cutOffLabels !== undefined).map(({ mayOverlap }) =>
    mayOverlap ? 'overlaps' : 'moves',
  )
}

test.each<[string, Pod, string[]]>([
  ['of a Deployment', pod('ReplicaSet', { emptyDir: {} }), ['overlaps']],
  ['of a Deployment that is recreated', pod('ReplicaSet', undefined, 'singleton'), ['moves']],
  ['of a Deployment with network storage', pod('ReplicaSet', claim('nfs')), ['moves']],
  ['of a StatefulSet', pod('StatefulSet'), ['moves']],
  ['of a StatefulSet with an emptyDir', pod('StatefulSet', { emptyDir: {} }), []],
  ['with a local volume', pod('StatefulSet', claim('local')), []],
  ['with a hostPath', pod('ReplicaSet', { hostPath: { path: '/srv' } }), []],
  ['of a DaemonSet', pod('DaemonSet'), []],
  ['without a controller', pod(), []],
])('a pod %s', (_, one, expected) => expect(outcomes([one])).toEqual(expected))

test('pods move only to a server of the site that stays on, and only as many as it has room for', () => {
  const pods = [pod('StatefulSet'), pod('StatefulSet')]
  expect(outcomes(pods, node('other', { site: 'far' }))).toEqual([])
  expect(outcomes(pods, node('other', { reason: 'NodeShuttingDown' }))).toEqual([])
  expect(outcomes(pods, node('other', { pods: '1' }))).toEqual(['moves'])
})

test('a cut-off site moves only the pods that it replaces itself', () => {
  const pods = [pod('ReplicaSet'), pod('StatefulSet')]
  expect(outcomes(pods, node('other'), { 'skein.local/autonomy': 'site' })).toEqual(['overlaps'])
  expect(outcomes(pods, node('other'), {})).toEqual([])
})
