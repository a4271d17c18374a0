import { expect, test } from 'bun:test'
import type { Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { mirrorOf } from '../model/static-pod.ts'
import { planMirrors } from './mirror-pods.ts'

const node: Node = { metadata: { name: 'shop', uid: 'of-node' } }

function pod(name: string, hash: string, metadata: Pod['metadata'] = {}): Pod {
  const annotations = { 'kubernetes.io/config.hash': hash, own: 'yes' }
  return { metadata: { name, namespace: 'default', uid: hash, annotations, ...metadata }, spec: { containers: [] } }
}

const mirror = (of: Pod, metadata: Pod['metadata'] = {}): Pod => {
  const made = mirrorOf(of, node)
  return { ...made, metadata: { ...made.metadata, uid: `mirror-${of.metadata!.uid}`, ...metadata } }
}

test('a mirror belongs to the node, and has neither the uid nor the status of its pod', () => {
  const { metadata, status } = mirrorOf({ ...pod('a', '1'), status: { phase: 'Running' } }, node)
  expect(status).toBeUndefined()
  expect(metadata).toEqual({
    name: 'a',
    namespace: 'default',
    labels: undefined,
    annotations: { 'kubernetes.io/config.hash': '1', 'kubernetes.io/config.mirror': '1', own: 'yes' },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'shop', uid: 'of-node', controller: true }],
  })
})

const ending = { deletionTimestamp: '2026-03-01T08:00:00Z' }
const [a, changed] = [pod('a', '1'), pod('a', '2')]
const never = () => false
const cases: [string, Pod[], Pod[], { kept?: string[]; remove?: string[]; create?: string[] }][] = [
  ['none is made', [a], [], { create: ['1'] }],
  ['one that shows the pod stays', [a], [mirror(a)], { kept: ['1'] }],
  ['one that a user deletes is made anew', [a], [mirror(a, ending)], { remove: ['mirror-1'] }],
  ['one of another text goes', [changed], [mirror(a)], { remove: ['mirror-1'] }],
  ['a pod that ends keeps its own', [pod('a', '1', ending)], [mirror(a)], { kept: ['1'] }],
  ['a pod that ends gets no other', [pod('a', '1', ending)], [], {}],
  ['one of no pod stays while its file may be there', [], [mirror(a)], {}],
]

test.each(cases)('mirrors: %s', (_, running, mirrors, { kept = [], remove = [], create = [] }) => {
  const plan = planMirrors(running, mirrors, never)
  const uids = (pods: Pod[]) => pods.map(({ metadata }) => metadata!.uid!)
  expect([[...plan.kept.keys()], uids(plan.remove), uids(plan.create)]).toEqual([kept, remove, create])
})

test('one whose pod is over goes', () => {
  expect(planMirrors([], [mirror(a)], () => true).remove).toHaveLength(1)
})
