import { defineWarning } from '../../../framework/warning.ts'

export const deviceNotFormatted = defineWarning(
  {
    code: 'device-not-formatted',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The device of a local PV has no file system, and formatting it could destroy data.',
    remedy: 'Check that it is the right disk, then repair or format it.',
  },
  (volume: string, path: string, fsType: string, reason: string) => ({
    subject: volume,
    text: `${path} of PV ${volume} has no recognisable file system and is not formatted, because ${reason}`,
    remedy: `check that it is the right disk and repair it (for ext4: e2fsck ${path}), or erase it with mkfs.${fsType} ${path}`,
  }),
)
