/** Files in /sys and /proc appear and disappear with the hardware, so an unreadable file is treated as empty. */
import { readdirSync, readFileSync } from 'node:fs'

export function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim()
  } catch {
    return ''
  }
}

/** The sorted entry names. `onlyFolders` excludes symbolic links, which form loops in /sys. */
export function listKernelDirectory(folder: string, { onlyFolders = false } = {}): string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true }).filter((entry) => !onlyFolders || entry.isDirectory())
    return entries.map(({ name }) => name).sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
  } catch {
    return []
  }
}

/** Reads one field of a `meminfo` file. */
export function readMeminfoBytes(file: string, field: 'MemTotal' | 'SwapTotal'): number {
  return meminfoBytes(readText(file), field)
}

export function meminfoBytes(text: string, field: 'MemTotal' | 'SwapTotal' | 'Hugetlb'): number {
  return (Number.parseInt(text.split(`${field}:`)[1] ?? '', 10) || 0) * 1024
}
