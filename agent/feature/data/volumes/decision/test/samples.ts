import type { VolumeMode, VolumeSpec, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { HolderReport } from '../holder-report.ts'
import type { NodeFacts, Nodes } from '../node-facts.ts'

/** The first letter of a name is the node's site. */
export function nodesOf(names: string, changes: Record<string, Partial<NodeFacts>> = {}): Nodes {
  const usual = {
    health: 'ready',
    forMs: 1e9,
    isCordoned: false,
    modes: ['copied', 'mirrored'],
    freeBytes: 1e12,
  } as const
  return new Map(names.split(' ').map((name) => [name, { ...usual, name, site: name[0], ...changes[name] }]))
}

export const specOf = (copies: number, mode: VolumeMode = 'copied'): VolumeSpec => ({
  mode,
  sizeBytes: 1e9,
  claim: { namespace: 'shop', name: 'data', uid: '1' },
  policy: { copies, everySeconds: 60, failover: 'auto', allowsLoss: true, maxLossSeconds: 300 },
})
export const alone: VolumeState = { epoch: 1, primary: 'a1', copies: [], populated: true }
export const copied: VolumeState = { ...alone, copies: ['a2'] }
export const report: HolderReport = { volume: 'v', node: 'a2', role: 'copy', epoch: 1, capacityBytes: 1e9 }
export const newest = { epoch: 1, sequence: 1, takenAtMs: 1000 }
export const mirror = { peer: 'a2', state: 'current', fencings: 0 } as const
export const mirrored: VolumeState = { ...alone, mirror }
export const outdated: VolumeState = { ...alone, mirror: { ...mirror, state: 'outdated' } }
export const inSync: HolderReport = { ...report, role: 'mirror', mirror: { state: 'in-sync' } }
