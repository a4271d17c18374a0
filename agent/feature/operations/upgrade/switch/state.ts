import { join } from 'node:path'
import { readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import type { Content } from './executables.ts'
import type { HealthRules } from './health.ts'

/** A request to run another executable under supervision, and to install it if it stays healthy. */
export interface Trial extends HealthRules {
  /** Names the attempt, so that a failure is not repeated until an administrator asks for that. */
  goal: string
  candidate: Content
  /** The checksum of the installed executable. If it changes, the trial is over. */
  installedSha256: string
  /** The `stampOf` both files when the node verified them. It saves reading them again while the node is down. */
  verified?: string
  starts: number
}

/** What a node remembers about upgrades. Two releases read and write this file, so unknown fields are kept. */
export interface SwitchState {
  trial?: Trial
  /** Ends the restarts if something keeps undoing a successful trial, such as configuration management. */
  requested?: { goal: string; count: number }
  failure?: { goal: string; reason: string; atMs: number }
  /** The executable that ran before `release`, and the highest feature level that it can read. Kept until confirmation. */
  previous?: Content & { release: string; featureLevel: number }
  /** The cluster's trusted keys, for a start at which this executable cannot read the cluster's state. */
  trustedKeys?: string[]
  /** The last start ended because the cluster uses a newer format. */
  isBehind?: boolean
}

const fileIn = (folder: string): string => join(folder, 'state.json')

/** A damaged file counts as empty: the installed executable must be able to start in any case. */
export async function readState(folder: string): Promise<SwitchState> {
  try {
    return JSON.parse((await readPrivateFile(fileIn(folder))) ?? '{}') ?? {}
  } catch {
    return {}
  }
}

/** Atomic and durable. There is one writer at a time: the supervisor during a trial, and otherwise the node. */
export async function changeState(folder: string, changes: SwitchState): Promise<void> {
  const before = await readState(folder)
  const after = { ...before, ...changes }
  if (!Bun.deepEquals(before, after)) await writePrivateFile(fileIn(folder), JSON.stringify({ format: 1, ...after }))
}
