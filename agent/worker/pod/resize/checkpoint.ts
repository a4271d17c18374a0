import { readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { ResizeState } from '../../model/state.ts'

type Noted = Pick<ResizeState, 'given' | 'restarting'>

/** Stored in the pod's directory and removed with it. */
const fileIn = (directory: string) => join(directory, 'resized.json')

/**
 * Reads the resources applied to containers since their creation, and which containers were stopped for a resize. Empty
 * if nothing was resized.
 */
export function readResizeCheckpoint(directory: string): Noted {
  try {
    const { restarting = [], ...given } = JSON.parse(readFileSync(fileIn(directory), 'utf8'))
    return { given: new Map(Object.entries(given)), restarting: new Set(restarting) }
  } catch {
    // The file is missing, or was torn by a power failure, after which no container is running anyway.
    return { given: new Map(), restarting: new Set() }
  }
}

export async function writeResizeCheckpoint(directory: string, { given, restarting }: Noted): Promise<void> {
  const file = fileIn(directory)
  await mkdir(dirname(file), { recursive: true, mode: 0o750 })
  const text = JSON.stringify({ ...Object.fromEntries(given), restarting: [...restarting] })
  await writeAtomically(file, text, { sync: 'none' })
}
