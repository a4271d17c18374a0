/** The failover simulator has whole histories in its scenes `csi-*`. */
import { expect, mock, test } from 'bun:test'
import { uniqueVolumeName } from '../../../../../api/object/attached-volume.ts'
import { bindingLabels, verdictAnnotation } from '../../../../../api/object/site.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { fenceAnnotation, formatFenceMark } from '../../../../control/object/fencing.ts'
import { tick } from '../guard/tick.ts'
import { guardedPod } from '../guarded-pods.ts'
import { confirm, type GuardedServer, needsConfirmation, type Order } from '../protocol/confirmation.ts'
import { expiredLease } from '../protocol/lease.ts'
import type { GuardedPod } from '../protocol/records.ts'
import type { View } from '../protocol/view.ts'
import { logWith } from '../test/log-with.ts'
import { heldVolumeWarnings } from './held-volumes.ts'
import { planRelease } from './release.ts'
import { externalVolumesOf } from './volumes.ts'

const csi = { driver: 'san', volumeHandle: 'lun' }
const pinned = { required: { nodeSelectorTerms: [{ matchExpressions: [{ operator: 'In', values: ['a'] }] }] } }
const defaults = {
  kind: 'StatefulSet',
  mode: 'ReadWriteOnce',
  attachRequired: true,
  site: 'shop',
  ready: 'Unknown',
  verdict: 'dead',
  createdMs: 0,
  taints: [] as object[],
  /** The spec of the pod's second PV. */
  other: {} as object,
}

/** The pod `retail/db` on the node `a`, which was fenced at second 10. */
function cluster(changes: Partial<typeof defaults>) {
  const { kind, mode, attachRequired, site, ready, verdict, createdMs, taints, other } = {
    ...defaults,
    ...changes,
  }
  const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'db', uid: 'owner', controller: true }]
  const pod: Pod = {
    metadata: {
      namespace: 'retail',
      name: 'db',
      ownerReferences,
      creationTimestamp: new Date(createdMs).toISOString(),
    },
    spec: {
      nodeName: 'a',
      containers: [],
      volumes: ['data', 'other'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    },
  }
  const mark = formatFenceMark({ id: 'first', isComplete: true, atMs: 10_000 })
  const node = {
    metadata: { name: 'a', annotations: { [fenceAnnotation]: mark, [verdictAnnotation]: verdict } },
    spec: { taints },
    status: { conditions: [{ type: 'Ready', status: ready }], volumesInUse: [uniqueVolumeName(csi), 'unknown'] },
  } as Node
  const objects: Record<string, Record<string, object>> = {
    nodes: { a: node },
    pods: { db: pod },
    namespaces: { retail: { metadata: { labels: bindingLabels(site) } } },
    csidrivers: { san: { spec: { attachRequired } } },
    persistentvolumeclaims: { data: { spec: { volumeName: 'data' } }, other: { spec: { volumeName: 'other' } } },
    persistentvolumes: {
      data: { spec: { csi, accessModes: [mode], claimRef: { namespace: 'retail', name: 'data' } } },
      other: { spec: other },
    },
  }
  const view = {
    get: ({ resource }: { resource: string }, _: string, name: string) => ({ object: objects[resource]?.[name] }),
    list: ({ resource }: { resource: string }) => Object.values(objects[resource]!),
  } as unknown as View
  return { pod, node, view }
}

const replicated = { other: { csi: { driver: volumeDriver, volumeHandle: 'copy' }, nodeAffinity: pinned } }

test.each<[Partial<typeof defaults>, number]>([
  [{ mode: 'ReadWriteMany', attachRequired: false }, 1],
  [{ kind: 'ReplicaSet' }, 1],
  [{ kind: 'ReplicaSet', mode: 'ReadWriteMany' }, 0],
  [{ kind: 'ReplicaSet', attachRequired: false }, 0],
  [{ kind: 'DaemonSet' }, 0],
  [{ other: { nodeAffinity: pinned } }, 0],
  [replicated, 1],
])('the external volumes of a pod with %j: %d', (changes, count) => {
  const { pod, view } = cluster(changes)
  expect(externalVolumesOf(pod, view)).toHaveLength(count)
})

test.each(['ReplicaSet', 'StatefulSet'])('the pod of a %s is guarded with a reset', (kind) => {
  const { pod, view } = cluster({ kind })
  expect(guardedPod(pod, '', 'shop', view)?.hasExternalVolumes).toBe(true)
})

test.each<[Partial<typeof defaults>, string[] | undefined, number]>([
  [{}, ['unknown'], 1],
  [{ site: 'other' }, undefined, 0],
  [{ ready: 'True' }, undefined, 1],
  [{ createdMs: 11_000 }, ['unknown'], 0],
  [replicated, ['unknown'], 0],
])('after a reset with %j, the Node keeps %j and loses %d pods', (changes, inUse, count) => {
  const { node, view } = cluster(changes)
  const plan = planRelease(node, 'shop', view)
  expect([plan.node?.status?.volumesInUse, plan.pods.length]).toEqual([inUse, count])
})

const taints = [{ key: 'node.kubernetes.io/out-of-service' }]
const command =
  'if a is certainly off, run kubectl taint node a node.kubernetes.io/out-of-service=nodeshutdown:NoExecute'

test.each<[Partial<typeof defaults>, string[]]>([
  [{}, [`wait two minutes for the failover, or ${command}`]],
  [{ site: 'other' }, [command]],
  [{ verdict: 'cut-off' }, []],
  [{ ready: 'True' }, []],
  [{ taints }, []],
  [{ taints, ready: 'True' }, ['run kubectl taint node a node.kubernetes.io/out-of-service-']],
])('the remedies with %j', (changes, remedies) => {
  const { own } = logWith({ 'guards/a': { resetsHost: true } })
  expect(heldVolumeWarnings(cluster(changes).view, own).map(({ remedy }) => remedy)).toEqual(remedies)
})

const hosts = { b: '192.168.7.3' }
const pod: GuardedPod = {
  uid: 'db',
  name: 'db',
  freezer: 'db',
  isOrdinal: false,
  volumes: [],
  hasExternalVolumes: true,
}
const order: Order = { pods: [pod], confirmedMs: 0, hosts, usesGrants: true }

test.each([
  [69_000, {}, 'promised', 22_000],
  [70_000, {}, 'due', 22_000],
  [70_000, { isExempt: true }, 'promised', undefined],
  [1000, { isLeaving: true }, 'promised', 60_000],
  [1000, { isLeaving: true, isExempt: true }, 'promised', undefined],
  [11_000, { isLeaving: true }, 'promised', 10_000],
  [70_000, { order: { ...order, usesGrants: undefined } }, undefined, 24_000],
])('%d ms after a confirmation with %j, the reset is %s and the watchdog gets %p', (atMs, facts, ...expected) => {
  const all = { atMs, nowMs: atMs, order, isExempt: false, isLeaving: false, replies: [], ...facts }
  const { reset, resetWithinMs } = tick({ lease: expiredLease, frozen: [] }, all)
  expect<unknown>([reset, resetWithinMs]).toEqual(expected)
})

function promising(record: object, state: Partial<GuardedServer>, records = {}) {
  const log = logWith({ 'guards/a': { hosts, ...record }, ...records })
  const orders: Order[] = []
  const server: GuardedServer = {
    name: 'a',
    order,
    frozen: [],
    resetsHost: true,
    uptimeMs: () => 1,
    pods: () => [pod],
    hosts: () => hosts,
    grants: () => ({ isPathProven: true, waitMs: 25_000 }),
    instruct: (next) => orders.push(next),
    kill: mock(),
    ban: mock(),
    exempt: mock(),
    ...state,
  }
  return { log, server, orders }
}
const { hasExternalVolumes: _, ...unflagged } = pod
const [plain, promised] = [{ waitMs: 25_000 }, { waitMs: 25_001, resetsHost: true }]

test.each<[string, object, Partial<GuardedServer>, object, number[]]>([
  ['the guard has taken a pod over', plain, {}, promised, [1, 1]],
  ['the guard has no watchdog', promised, { resetsHost: false }, plain, [1, 1]],
  ['the pod is frozen', promised, { grants: () => ({ isPathProven: true, waitMs: undefined }) }, promised, [1]],
  ['the volume is no longer external', promised, { pods: () => [unflagged] }, plain, [1, 1]],
  ['the pod has ended', promised, { pods: () => [] }, plain, [1, 0]],
  ['the pod has ended, and a promise may be under way', plain, { pods: () => [] }, plain, [1, 0]],
])('the promise and the number of pods in each order when %s', async (_, before, state, after, counts) => {
  const { log, server, orders } = promising(before, state)
  await confirm(server, log)
  expect([log.own.records.get('guards/a')!.value, orders.map(({ pods }) => pods.length)]).toEqual([
    { hosts, ...after },
    counts,
  ])
})

test('a server that has booted withdraws its promise', () => {
  const { log, server } = promising(promised, { order: { ...order, pods: [] }, pods: () => [] })
  expect(needsConfirmation(server, log)).toBe(true)
})

test('a server that yields keeps its promise for a pod that was replaced', async () => {
  const records = { 'fences/a': { isComplete: true, yielded: { kind: 'node' } }, 'pods/db': { uid: 'next', node: 'b' } }
  const state = { hasFault: true, order: { ...order, pods: [{ ...pod, isOrdinal: true }] } }
  const { log, server, orders } = promising(promised, state, records)
  await confirm(server, log)
  expect(orders).toEqual([state.order])
})
