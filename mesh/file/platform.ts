import { homedir } from 'node:os'
import { join } from 'node:path'

/** Only the client runs on Windows. Its files have no owner or mode there, and inherit the access list of their folder. */
export const isWindows: boolean = process.platform === 'win32'

export const userCacheDirectory = (env: NodeJS.ProcessEnv): string =>
  join((isWindows ? env.LOCALAPPDATA : env.XDG_CACHE_HOME) || join(env.HOME || homedir(), '.cache'), 'skein')
