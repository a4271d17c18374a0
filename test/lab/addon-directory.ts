import { homedir } from 'node:os'
import { join } from 'node:path'

/** Where executables under test unpack their native addons. As root they would otherwise create /var/lib/skein. */
export const addonDirectory: string =
  process.env.SKEIN_ADDON_DIRECTORY ?? join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'skein/addons')
