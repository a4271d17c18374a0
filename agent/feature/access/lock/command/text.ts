import type { NodeStatus } from '../../../../framework/status.ts'
import { unlockerText } from '../shared/summary.ts'
import type { LockStatus } from '../state/rpc.ts'

/** The rows of `skein status`. */
export function statusRows({ lock }: NodeStatus): string[][] {
  if (lock === undefined) return []
  const { state, step = '', unlockers } = lock
  if (state === 'encrypting') return [['disk', state, step]]
  if (state === 'locked') {
    const attempts = unlockers.map((one) => ['unlock', 'waiting', `${unlockerText(one)}: ${one.problem ?? 'trying'}`])
    return [['disk', state, 'skein unlock opens it with the recovery key'], ...attempts]
  }
  const working = unlockers.filter(({ problem }) => !problem).map(unlockerText)
  return [['disk', 'encrypted', `unlocks by ${[...working, 'recovery key'].join(', ')}`]]
}

export function lockText({ state, step, unlockers, encrypted = [], unencrypted = [] }: LockStatus): string {
  if (state === 'unencrypted') return 'this node is not encrypted: skein lock enable encrypts it'
  if (state === 'encrypting') return `this node is being encrypted: ${step}`
  return [
    `this node is encrypted and ${state}`,
    ...encrypted.map((path) => `  encrypted      ${path}`),
    ...unencrypted.map(({ path, reason }) => `  not encrypted  ${path}: ${reason}`),
    ...unlockers.map((one) =>
      one.problem ? `  fails          ${unlockerText(one)}: ${one.problem}` : `  unlocks by     ${unlockerText(one)}`,
    ),
    '  unlocks by     recovery key (skein unlock)',
  ].join('\n')
}
