import { readdirSync } from 'node:fs'

/**
 * A directory's entries; empty if it is gone. systemd removes empty cgroups at any time, and administrators clear
 * /var/log.
 */
export function listDirectory(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}
