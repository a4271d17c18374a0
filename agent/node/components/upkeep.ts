import type { Keyring } from '../../../mesh/identity/keyring.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import { readUpkeep, upkeepWarnings } from '../status/upkeep.ts'

/** Tells what runs out with time: room on the disk, and how long the cluster's keys are good. */
export async function start({ directory, keyring }: { directory: DataDirectory; keyring: Keyring }): Promise<Started> {
  return {
    status: async () => ({ upkeep: await readUpkeep(directory.root, keyring) }),
    warnings: async () => upkeepWarnings(await readUpkeep(directory.root, keyring)),
  }
}
