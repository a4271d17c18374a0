import { releaseHost } from '../feature/data/volumes/mirror/from-drbd/device.ts'
import type { FileMigration } from './migration.ts'

/**
 * Releases up to 0.6.0 mirrored volumes with DRBD. A volume's holder converts its image, because that may need quorum and a restart of
 * its pods. This step deletes DRBD's programs from a node that has no device left. Release 0.6.0 unpacks them again.
 */
export const drbd: FileMigration = {
  name: 'drbd',
  migrateFiles: ({ directory }) => releaseHost(directory.worker),
}
