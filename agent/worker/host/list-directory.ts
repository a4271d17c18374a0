import { readdirSync } from 'node:fs'

/** None of a folder that is gone: systemd removes empty cgroups at any time, and people clear /var/log. */
export function listDirectory(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}
