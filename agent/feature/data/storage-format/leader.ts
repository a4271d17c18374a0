/** The leader's part while the cluster has the classic format: the automatic switch, and the hint in `skein status`. */

import { compactStorageLevel } from '../../../../mesh/log/codec/feature-level.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import type { LevelGate } from '../../../cluster/level-gate.ts'
import type { Requeue } from '../../../framework/reconciler.ts'
import { keyWriter } from '../../../framework/state/store-keys.ts'
import { compactUse, formatKeys } from './state.ts'

export interface LeaderOptions {
  store: Pick<Store, 'get' | 'commit'>
  levels: Pick<LevelGate, 'has' | 'require'>
  nodeName: string
  term: number
  /** Whether every member is reachable and announces the compact format. Causes no traffic. */
  isSupported(): Promise<boolean>
  isUpgradeFinal(): Promise<boolean>
  /** Called with the error of a failed switch, and without one when no switch is due. */
  setFailure(message: string | undefined): void
  log: Logger
}

/**
 * Only the leader knows what all members support, so it stores the hint for the other nodes. The value is its term, because a leader of
 * an earlier release would not withdraw the hint.
 */
const hintKey = `${formatKeys.prefix}can-switch`
export const checkIntervalMs = 10_000

export async function hasHint(store: Pick<Store, 'get'>, term: number): Promise<boolean> {
  const entry = await store.get(hintKey)
  return entry !== undefined && Buffer.from(entry.value).toString() === String(term)
}

export async function reconcileFormat(options: LeaderOptions): Promise<Requeue> {
  const { store, levels, term, log } = options
  if (levels.has(compactStorageLevel)) return undefined
  const isSupported = await options.isSupported()
  if (isSupported !== (await hasHint(store, term))) {
    const hint = { key: hintKey, value: isSupported ? Buffer.from(String(term)) : null }
    await keyWriter(formatKeys, store, options.nodeName)([hint], { class: 'transient', term })
  }
  if (!isSupported || !(await options.isUpgradeFinal())) {
    options.setFailure(undefined)
    return checkIntervalMs
  }
  const { snapshot } = await levels.require(compactUse).catch((error: Error) => {
    options.setFailure(error.message)
    throw error
  })
  log.info('the upgrade is confirmed, so the cluster has switched to the compact storage format', { snapshot })
  return undefined
}
