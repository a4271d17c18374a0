import { defineWarning } from '../../framework/warning.ts'
import type { PressureCondition } from '../model/eviction-thresholds.ts'

const resources: Record<PressureCondition, string> = {
  DiskPressure: 'disk space or inodes',
  MemoryPressure: 'memory',
  PIDPressure: 'process IDs',
}

export const nodePressure = defineWarning(
  {
    code: 'node-pressure',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    signals: (condition) => (condition === 'DiskPressure' ? 'disk-full' : undefined),
    summary:
      'The node has been low on disk space, memory or process IDs in the last five minutes, so it may evict and refuse pods.',
    remedy: 'Free that resource. The node accepts pods again within five minutes.',
  },
  (condition: PressureCondition) => ({
    subject: condition,
    text: `this node has been low on ${resources[condition]}, and may refuse pods for up to five minutes after the shortage has ended`,
  }),
)

export const volumeFillsDisk = defineWarning(
  {
    code: 'volume-fills-disk',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    signals: 'disk-full',
    summary: "A local-path volume has outgrown its PVC and nearly filled the node's disk, so its pods are stopped.",
    remedy: "Delete files from the volume's folder, free other space on the disk, or increase the PVC's size.",
  },
  (claim: string, usage: string, path: string) => ({
    object: claim,
    text: `the PVC ${claim} has outgrown its size with ${usage}, so its pods are stopped until files are deleted from ${path} or the disk has room`,
  }),
)
