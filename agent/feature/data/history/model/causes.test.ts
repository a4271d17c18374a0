import { expect, test } from 'bun:test'
import { pastWithCauses } from './causes.ts'
import { keyOf } from './stored-object.ts'

test.each([
  ['', 'unreachable', false],
  ['unreachable', '', false],
  ['', 'disk-pressure', false],
  ['', 'unschedulable', true],
])("a taint that changes from %p to %p is caused by the Node's last change: %p", async (before, after, isCaused) => {
  const valueAt = async (_key: string, revision: number) => {
    const name = revision === 1 ? before : after
    const taints = name ? [{ key: `node.kubernetes.io/${name}`, effect: 'NoSchedule' }] : []
    return { value: Buffer.from(JSON.stringify({ metadata: { name: 'n1' }, spec: { taints } })) }
  }
  const past = pastWithCauses({ past: { valueAt, behind: async () => ({ revision: 1 }) } } as never)
  const operation = { revision: 2, author: { user: 'system:serviceaccount:kube-system:node-controller' } }
  expect((await past.behind(operation as never, keyOf('nodes', '', 'n1'))) !== undefined).toBe(isCaused)
})
