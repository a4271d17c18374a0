import { printable } from '../../../../mesh/logger/printable.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { type KeyStatus, phaseTexts, reasonTexts } from './shared/key-status.ts'

const maxItems = 50

export function statusText({
  active,
  created,
  hasRecoveryKey,
  rotation,
  nodes,
  oldKeyUsers,
  manualSteps,
}: KeyStatus): string {
  const lines = [
    `Key set:       ${active}, created ${created}`,
    `Recovery key:  ${hasRecoveryKey ? 'yes' : 'none; create one with skein keys rotate --recovery-key-file FILE'}`,
    `Rotation:      ${rotation ? `${rotation.phase}: ${phaseTexts[rotation.phase]}` : 'none'}`,
  ]
  if (rotation?.retires) lines.push(`Retirement:    from ${rotation.retires}`)
  if (rotation?.exposedSince) lines.push(`Exposed since: ${rotation.exposedSince}`)
  const rows = nodes.map(({ name, state, reason }) => [name, reason ? `${state}: ${reasonTexts[reason]}` : state])
  lines.push('', tableText(['NODE', 'KEYS'], rows))
  if (oldKeyUsers.length > 0) lines.push('', 'These clients still use the old keys:', ...itemLines(oldKeyUsers))
  if (manualSteps.length > 0) lines.push('', 'Skein cannot do these steps for you:')
  for (const [index, { text, items }] of manualSteps.entries()) lines.push(`${index + 1}. ${text}`, ...itemLines(items))
  return lines.join('\n')
}

function itemLines(items: readonly string[]): string[] {
  const more =
    items.length > maxItems ? [`and ${items.length - maxItems} more: see skein keys status --output json`] : []
  // Whoever requests a certificate chooses its name.
  return [...items.slice(0, maxItems), ...more].map((item) => `     ${printable(item)}`)
}
