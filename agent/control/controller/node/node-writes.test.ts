import { expect, test } from 'bun:test'
import { verdictAnnotation } from '../../../../api/object/site.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { planEviction } from './eviction-plan.ts'
import { failoverSettings } from './failover-settings.ts'
import { writeVerdict } from './node-writes.ts'

test('a node that is late after a cut of hours has the usual 5 minutes from the end of its verdict', async () => {
  const nowMs = Date.parse('2030-01-01T12:00:00Z')
  const taints = [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute', timeAdded: '2030-01-01T02:00:00Z' }]
  let node: Node = {
    metadata: { name: 'a', annotations: { [verdictAnnotation]: 'cut-off' } },
    spec: { taints },
    status: { conditions: [{ type: 'Ready', status: 'Unknown' }] },
  }
  const writer = { update: async (_: unknown, written: Node) => (node = written) } as unknown as Writer
  await writeVerdict(node, undefined, taints, writer, nowMs)
  const pod = { metadata: { creationTimestamp: '2029-01-01T00:00:00Z' } }
  const settings = failoverSettings(undefined)
  const facts = { pod, replicaSet: undefined, node, isLone: false, isAutonomous: true, settings }
  expect(planEviction(facts, nowMs)?.dueMs).toBe(nowMs + 300_000)
})
