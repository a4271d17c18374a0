import { defineWarning } from '../../framework/warning.ts'

export const trashPurgedEarly = defineWarning(
  {
    code: 'trash-purged-early',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The node needed room, and purged a volume from its trash less than a day after the deletion. The warning lasts for a day.',
    remedy:
      'If the PVC was deleted by mistake, look for it in skein volumes list, or restore a backup. Free disk space, so that the trash can keep volumes.',
  },
  (volume: string, pvc?: string) => ({
    object: pvc,
    subject: volume,
    text: `the deleted volume ${volume}${pvc ? ` of the PVC ${pvc}` : ''} was purged from this node's trash less than a day after its deletion, to make room`,
  }),
)
