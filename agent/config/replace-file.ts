import { existsSync, realpathSync, statSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { writeAtomically } from '../../mesh/file/atomic-file.ts'

/**
 * Writes a file that holds no secret, so that a crash leaves either the old or the new text. An existing file keeps its mode and
 * owner, and a link to it stays a link.
 */
export async function replaceFile(path: string, text: string): Promise<void> {
  const old = existsSync(path) ? statSync(path) : undefined
  if (old?.isFile() === false) throw new Error(`${path} is not a regular file, so it cannot be written`)
  const file = old === undefined ? path : realpathSync(path)
  await mkdir(dirname(file), { recursive: true, mode: 0o755 })
  await writeAtomically(file, text, { mode: (old?.mode ?? 0o644) & 0o777, owner: old })
}
