import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { glibcOrder, isElf, neededGlibc } from '../../scripts/payload/elf.ts'
import { newestGlibc } from '../../scripts/payload/older-glibc.ts'

/** Programs and libraries below a folder, by their path in it. */
export function elfFiles(folder: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>()
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const path = join(folder, name)
    const bytes = statSync(path).isFile() ? readFileSync(path) : undefined
    if (bytes && isElf(bytes)) files.set(name, bytes)
  }
  return files
}

export function tooNew(files: Map<string, Buffer>): string[] {
  return [...files].flatMap(([name, bytes]) => {
    const needed = neededGlibc(bytes)
    return needed && glibcOrder(needed) > glibcOrder(newestGlibc) ? [`${name} needs GLIBC_${needed}`] : []
  })
}
