/** The node's file with its settings from the cluster. */

import { readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { HealthRules } from '../switch/health.ts'
import type { Values } from './combine.ts'

export interface SettingsTrial extends HealthRules {
  /** Names the values and the administrator's attempt. */
  id: string
  values: Values
  /** 1 for the first trial with this id. */
  count: number
  hasStarted?: boolean
}

export interface FailedTrial extends SettingsTrial {
  reason: string
  /** Whether the node is healthy with its previous settings, so that the new ones were at fault. Absent until that is known. */
  isConfirmed?: boolean
}

export interface StoredSettings {
  /** These have passed a trial. Every start uses them. */
  applied?: Values
  trial?: SettingsTrial
  failure?: FailedTrial
  /** The uid of the last lock that this node has used or declined. */
  turn?: string
}

/** In the environment of a node that runs with the values of the trial: the path of the file. */
export const trialVariable = 'SKEIN_SETTINGS_TRIAL'

/** A damaged file counts as empty. The node then starts with its own settings, and gets the cluster's settings again. */
export async function readStored(file: string): Promise<StoredSettings> {
  try {
    return JSON.parse((await readPrivateFile(file)) ?? '{}') ?? {}
  } catch {
    return {}
  }
}

/** Atomic and durable. The supervisor writes during a trial, and otherwise the node. */
export async function changeStored(file: string, changes: StoredSettings): Promise<void> {
  const before = await readStored(file)
  const after = { ...before, ...changes }
  if (!Bun.deepEquals(before, after)) await writePrivateFile(file, JSON.stringify({ format: 1, ...after }))
}

export async function valuesAtStart({ clusterSettings: file }: DataDirectory): Promise<Values> {
  const { applied = {}, trial } = await readStored(file)
  return trial && process.env[trialVariable] === file ? trial.values : applied
}
