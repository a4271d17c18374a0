import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { defineRisk } from '../../../../framework/warning.ts'

export const volumeOnBtrfs = defineRisk(
  {
    code: 'volume-on-btrfs',
    summary: 'A volume still has the btrfs filesystem of release 0.6, which can turn read-only before it is full.',
    remedy: 'Run skein volumes convert PVC. Its pods restart once.',
  },
  ({ spec: { claim } }: ReplicatedVolume) => ({
    object: `${claim.namespace}/${claim.name}`,
    text: `the PVC ${claim.namespace}/${claim.name} has a btrfs volume, which can turn read-only before it is full`,
    remedy: `Run skein volumes convert ${claim.namespace}/${claim.name}. Its pods restart once.`,
  }),
)
