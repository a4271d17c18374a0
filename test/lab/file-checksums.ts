import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** A checksum of each file that holds data, by path. Lock files and SQLite's shared memory change whenever they are opened. */
export function checksumsBelow(...folders: string[]): Record<string, number> {
  const paths = folders
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)))
    .filter((path) => !/(LOCK|-shm)$/.test(path) && statSync(path).isFile() && statSync(path).size > 0)
  return Object.fromEntries(paths.map((path) => [path, Bun.hash.crc32(readFileSync(path))]))
}
