/** Where downloads, and what is made of them, are kept between runs. Several builds may share these directories. */

import { createHash, randomUUID } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'

export function sha256(content: Uint8Array | string): string {
  return createHash('sha256').update(content).digest('hex')
}

export function cacheDirectory(name: string): string {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'skein', name)
}

export function replaceFile(path: string, content: Uint8Array | string): void {
  mkdirSync(dirname(path), { recursive: true })
  // Builds in different containers can have the same process ID.
  const fresh = `${path}.new-${randomUUID()}`
  try {
    writeFileSync(fresh, content)
    renameSync(fresh, path)
  } finally {
    rmSync(fresh, { force: true })
  }
}

/** Undefined if the file is missing or damaged, so that the caller computes its content again. */
export function readRecord<Value>(path: string): Value | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch {
    return undefined
  }
}

/** Reads a file from a directory of `fillOnce`. A power cut can leave it empty, and it must not be bundled like that. */
export function readFilled(directory: string, path: string): Buffer {
  const file = join(directory, path)
  const content = existsSync(file) ? readFileSync(file) : undefined
  if (content?.length) return content
  throw new Error(`${file} is missing or empty; remove ${directory} and try again`)
}

/** Removes what interrupted builds left in `parent`. Anything younger than a day may belong to a running build. */
function removeUnfinished(parent: string): void {
  for (const name of readdirSync(parent).filter((name) => name.includes('.new-'))) {
    const path = join(parent, name)
    const changedMs = statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0
    if (Date.now() - changedMs > 86_400_000) rmSync(path, { recursive: true, force: true })
  }
}

/** Creates `directory` with `fill`, unless it exists. It appears only when it is complete. */
export function fillOnce(directory: string, fill: (fresh: string) => void): string {
  if (existsSync(directory)) return directory
  mkdirSync(dirname(directory), { recursive: true })
  removeUnfinished(dirname(directory))
  const fresh = mkdtempSync(`${directory}.new-`)
  try {
    fill(fresh)
    // A concurrent build may have finished first.
    if (!existsSync(directory)) renameSync(fresh, directory)
    return directory
  } finally {
    rmSync(fresh, { recursive: true, force: true })
  }
}

export const packageFile = (directory: string, wanted: { sha256: string }): string =>
  join(directory, `${wanted.sha256}.deb`)

export function hasPackage(directory: string, wanted: { sha256: string }): boolean {
  const file = packageFile(directory, wanted)
  return existsSync(file) && sha256(readFileSync(file)) === wanted.sha256
}
