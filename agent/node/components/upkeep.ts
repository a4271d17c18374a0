import type { Keyring } from '../../../mesh/identity/keyring.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { part } from '../../framework/feature.ts'
import { readUpkeep, upkeepRemarks } from '../status/upkeep.ts'

/** Tells what runs out with time: room on the disk, and how long the cluster's keys are good. */
export const upkeep = part({
  start: async ({ directory, keyring }: { directory: DataDirectory; keyring: Keyring }) => ({
    async status() {
      const upkeep = await readUpkeep(directory.root, keyring)
      return { upkeep, remarks: upkeepRemarks(upkeep) }
    },
  }),
})
