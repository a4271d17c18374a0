/** Files of /sys and /proc come and go with the hardware: one that cannot be read is as one that says nothing. */
import { readdirSync, readFileSync } from 'node:fs'

export function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim()
  } catch {
    return ''
  }
}

/** Sorted; with `onlyFolders` without links, which lead in circles there. */
export function listKernelDirectory(folder: string, { onlyFolders = false } = {}): string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true }).filter((entry) => !onlyFolders || entry.isDirectory())
    return entries.map(({ name }) => name).sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
  } catch {
    return []
  }
}

/** One figure of a `meminfo`. */
export function readMeminfoBytes(file: string, figure: 'MemTotal' | 'SwapTotal'): number {
  return (Number.parseInt(readText(file).split(`${figure}:`)[1] ?? '', 10) || 0) * 1024
}
