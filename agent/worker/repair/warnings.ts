import { defineWarning } from '../../framework/warning.ts'
import type { Repair } from './repair-log.ts'

export const runtimeRepaired = defineWarning(
  {
    code: 'runtime-repaired',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary:
      "The container runtime's database or an image was damaged within the last day, and the node has repaired it.",
    remedy: 'Nothing is needed after a power cut. Otherwise check the disk with dmesg. The warning ends after a day.',
  },
  ({ atMs, damage }: Repair) => ({
    text: `the container runtime was repaired automatically at ${new Date(atMs).toISOString()}, because ${damage}`,
  }),
)

export const runtimeRepairFailed = defineWarning(
  {
    code: 'runtime-repair-failed',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'An image has lost files, and the node cannot repair it now.',
    remedy: 'Correct the stated error. The node tries again automatically.',
  },
  (error: string) => ({ text: `a damaged image cannot be repaired: ${error}` }),
)

export const imagesNotRestored = defineWarning(
  {
    code: 'images-not-restored',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'A repair of the container runtime could not restore all images, so the node has kept their files.',
    remedy: 'Import the images again. If you do not need them, delete the directory that the warning names.',
  },
  (directory: string, names: string[]) => ({
    subject: directory,
    text: `a repair could not restore ${names.slice(0, 5).join(', ') || 'the images that had no record'}${names.length > 5 ? ' and others' : ''}, whose files are kept in ${directory}`,
    remedy: 'import them again with skein images add, or delete that directory',
  }),
)
