import { expect, test } from 'bun:test'
import { capabilitiesAnnotation } from '../../../../../api/object/capabilities.ts'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { copied, specOf } from '../decision/test/samples.ts'
import { untilDrained } from './drain.ts'

const [primary, standby] = [copied.primary, copied.copies[0]!]
const pod = {
  metadata: { namespace: 'shop' },
  spec: { containers: [], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
}

/** Evicts the pod. Returns whether it waits, and then moves the volume. */
async function waits({ cordoned = [primary], isUsed = false, change = {} as Partial<VolumeState> }): Promise<boolean> {
  const status = { ...copied, copies: [standby], ...change }
  const volume = {
    metadata: { name: 'data' },
    spec: { ...specOf(1, 'copied'), claim: { namespace: 'shop', name: 'data' } },
    status,
  }
  const nodes = [primary, standby].map((name) => ({
    metadata: {
      name,
      labels: { 'skein.local/site': 'a' },
      annotations: { [capabilitiesAnnotation]: 'volume-holder=ok' },
    },
    spec: { unschedulable: cordoned.includes(name) },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  }))
  const node = {
    replicatedUsers: { isUsed: () => isUsed },
    localApi: { registry: { view: () => ({ list: () => nodes }) } },
  }
  const drained = untilDrained({ nodeName: primary, node, allHeld: () => [{ volume }] } as never, pod)
  const isWaiting = Bun.peek.status(drained) === 'pending'
  status.primary = standby
  await drained
  return isWaiting
}

test.each<[string, Parameters<typeof waits>[0], boolean]>([
  ['waits for a handover to begin', {}, true],
  ['waits for its end', { cordoned: [primary, standby], change: { handover: { to: standby } } }, true],
  ['does not wait without a cordon', { cordoned: [] }, false],
  ['does not wait if the volume has nowhere to go', { cordoned: [primary, standby] }, false],
  ['does not wait while another pod uses the volume', { isUsed: true }, false],
])('an evicted pod %s', async (_, scene, expected) => expect(await waits(scene)).toBe(expected))
