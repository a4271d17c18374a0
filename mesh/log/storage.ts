import CoreStorage, { type CoreStorageOptions } from 'hypercore-storage'
import type { Logger } from '../logger/logger.ts'
import { Durations } from './durations.ts'
import type { StoredDamage } from './operations/stored-damage.ts'

/** Opens what holds the cores of a directory; a torn tail that had to be cut is told to the log. */
export function openStorage(
  directory: string,
  logger: Logger,
  listeners?: Pick<CoreStorageOptions, 'onSynced' | 'onDamage'>,
): CoreStorage {
  return new CoreStorage(directory, {
    ...listeners,
    onTornTail({ file, offset, droppedBytes, sequence }) {
      // Not an error: it was never acknowledged. But on a machine that did not crash it asks for a look at the disk.
      logger.warn('an incomplete write at the end of the log was discarded: no acknowledged write is lost', {
        file,
        offset,
        droppedBytes,
        sequence,
      })
    },
  })
}

/** The storage of a member's log, and how long its syncs take. */
export interface Disk {
  storage: CoreStorage
  fsync: Durations
}

export function openDisk(options: { directory: string; logger: Logger; damage?: StoredDamage }): Disk {
  const fsync = new Durations()
  const storage = openStorage(options.directory, options.logger, {
    onSynced: (durationMs) => fsync.add(durationMs),
    onDamage: (found) => options.damage?.report(found),
  })
  return { fsync, storage }
}
