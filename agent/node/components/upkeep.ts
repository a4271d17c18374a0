import type { Keyring } from '../../../mesh/identity/keyring.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import { readUpkeep, upkeepWarnings } from '../status/upkeep.ts'

/** Reports free disk space and the expiry of the cluster CA. */
export async function start({ directory, keyring }: { directory: DataDirectory; keyring: Keyring }): Promise<Started> {
  return {
    status: async () => ({ upkeep: await readUpkeep(directory.root, keyring) }),
    warnings: async () => upkeepWarnings(await readUpkeep(directory.root, keyring)),
  }
}
