import { accessSync, constants, existsSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * Where `skein install` has a new cluster's recovery key written if the command names no file. An earlier cluster's key is
 * never replaced. Undefined if the configured file applies, or if the directory is read-only.
 * @param configured the file in the configuration, which an earlier run may have put there
 */
export function defaultKeyFile(configured?: string, usual = '/root/skein-recovery-key'): string | undefined {
  if (configured !== undefined && !(configured.startsWith(usual) && existsSync(configured))) return undefined
  try {
    accessSync(dirname(usual), constants.W_OK)
  } catch {
    // The node then writes the key to its data directory.
    return undefined
  }
  let file = usual
  for (let number = 2; existsSync(file); number++) file = `${usual}-${number}`
  return file
}
