import { expect, test } from 'bun:test'
import { managedAttachAnnotation } from '../../../../api/object/attached-volume.ts'
import { maxWaitForMountMs, maxWaitForUnmountMs, planAttachments } from './attachment.ts'

const usual = {
  pods: 'b',
  attached: 'a',
  mode: 'ReadWriteOnce',
  isMounted: true,
  ready: 'True',
  taint: '',
  idleMs: 0,
  isDetaching: false,
  isAttaching: true,
}

/** Nodes are letters. */
function plan(given: Partial<typeof usual>): string {
  const { pods, attached, mode, isMounted, ready, taint, idleMs, isDetaching, isAttaching } = { ...usual, ...given }
  const metadata = isDetaching ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}
  const { attach, detach, blocked } = planAttachments({
    name: 'disk',
    uses: [...pods].map((nodeName) => ({
      pod: { spec: { nodeName, containers: [] } },
      volume: { spec: { accessModes: [mode] } },
    })),
    attachments: [...attached].map((nodeName) => ({ metadata, spec: { nodeName, attacher: 'x', source: {} } })),
    idleMs: () => idleMs,
    isAttaching: () => isAttaching,
    node: () => ({
      metadata: { annotations: { [managedAttachAnnotation]: 'true' } },
      spec: { taints: [{ key: taint, effect: 'NoExecute' }] },
      status: { volumesInUse: isMounted ? ['disk'] : [], conditions: [{ type: 'Ready', status: ready }] },
    }),
  })
  return [
    ...attach.map(({ pod }) => `attach ${pod.spec!.nodeName}`),
    ...detach.map(({ spec }) => `detach ${spec.nodeName}`),
    ...blocked.map(({ pod }) => `${pod.spec!.nodeName} waits`),
  ].join(', ')
}

test.each<[Partial<typeof usual>, string]>([
  [{ pods: 'aab', attached: '' }, 'attach a, b waits'],
  [{ pods: 'ab', attached: '', mode: 'ReadWriteMany' }, 'attach a, attach b'],
  [{ pods: 'a', isMounted: false }, ''],
  [{ isMounted: false }, 'detach a, b waits'],
  [{ isMounted: false, isDetaching: true }, 'b waits'],
  [{ idleMs: 10 * maxWaitForUnmountMs }, 'b waits'],
  [{ ready: 'Unknown', idleMs: maxWaitForUnmountMs - 1 }, 'b waits'],
  [{ ready: 'Unknown', idleMs: maxWaitForUnmountMs }, 'detach a, b waits'],
  [{ ready: 'Unknown', taint: 'node.kubernetes.io/out-of-service' }, 'detach a, b waits'],
  [{ pods: '', isAttaching: false, isMounted: false }, ''],
  [{ pods: '', isAttaching: false, idleMs: maxWaitForMountMs }, 'detach a'],
])('%j: %s', (given, expected) => {
  expect(plan(given)).toBe(expected)
})
