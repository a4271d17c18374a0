import { expect, test } from 'bun:test'
import { LivenessWriter } from '../../../api/local/liveness-writer.ts'
import { startLocalApi } from '../../../api/local/local-api.ts'
import { nodeLeaseNamespace } from '../../../api/object/node-lease.ts'
import { leases, namespaces } from '../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { NodeLease } from './node-lease.ts'

test.each([
  { pausedUntil: 0, expected: [0, 150, 185] },
  { pausedUntil: 300, expected: [0, 300, 335] },
  { pausedUntil: 1000, expected: [0, 450] },
])(
  'a node takes over its Lease, and renews it only when the leader does not: %j',
  async ({ pausedUntil, expected }) => {
    let nowMs = 1e12
    const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs }
    const store = new MemoryStore({ clock })
    const api = await startLocalApi({ store, clock, log: silentLogger, peer: 's1' })
    const client = api.client('system:node:s1')
    await client.resource(namespaces).create({ metadata: { name: nodeLeaseNamespace } })
    await client.resource(leases, nodeLeaseNamespace).create({ metadata: { name: 's1' }, spec: {} })
    let second = 0
    const lease = new NodeLease({ client, nodeName: 's1', clock, isRenewalPaused: () => second < pausedUntil })
    const ownWrites: number[] = []
    for (; second <= expected.at(-1)! + 5; second += 5, nowMs += 5000) {
      // The third renewal arrives one pulse late.
      if ([30, 60, 105].includes(second)) await new LivenessWriter(api.registry, 1).renew(new Set(['s1']), nowMs)
      const { revision } = store
      await lease.keep()
      await api.registry.catchUp()
      if (store.revision > revision) ownWrites.push(second)
    }
    expect(ownWrites).toEqual([...expected])
    await api.stop()
    await store.close()
  },
)
