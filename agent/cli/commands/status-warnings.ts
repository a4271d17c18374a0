/** The flags of `skein status` that act on warnings instead of showing the status. */

import type { WarningSelector } from '../../feature/operations/alerts/light-index.ts'
import { acknowledgeCall, unacknowledgeCall } from '../../feature/operations/alerts/light-index.ts'
import { askNode, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { type CommandContext, CommandError, usageStatus } from '../../framework/command.ts'
import { warningName } from '../../framework/warning.ts'
import { warningCatalogue } from '../../node/warning-catalogue.ts'

export async function acknowledge(
  flags: RunningNodeFlags,
  selector: WarningSelector,
  context: CommandContext,
): Promise<void> {
  if (!(await warningCatalogue()).some(({ code }) => code === selector.code))
    throw new CommandError(
      `there is no warning with the code ${selector.code}: see skein status --list-codes`,
      usageStatus,
    )
  const acknowledged = await askNode(flags, acknowledgeCall, selector)
  const lines = acknowledged.map((one) =>
    one.isPermanent
      ? `accepted the risk ${warningName(one)} until you withdraw that with --unacknowledge`
      : `acknowledged ${warningName(one)} until it clears`,
  )
  context.print(context.output === 'json' ? JSON.stringify({ acknowledged }) : lines.join('\n'))
}

/** The code is not checked against the catalogue: another release may have stored it. */
export async function unacknowledge(
  flags: RunningNodeFlags,
  selector: WarningSelector,
  context: CommandContext,
): Promise<void> {
  const unacknowledged = await askNode(flags, unacknowledgeCall, selector)
  const lines = unacknowledged.map((one) => `${warningName(one)} is no longer acknowledged`)
  context.print(context.output === 'json' ? JSON.stringify({ unacknowledged }) : lines.join('\n'))
}

export async function listCodes(context: CommandContext): Promise<void> {
  const codes = await warningCatalogue()
  const rows = codes.map(({ code, severity, scope, summary }) => [code, severity, scope, summary])
  context.print(
    context.output === 'json' ? JSON.stringify({ codes }) : tableText(['CODE', 'SEVERITY', 'SCOPE', 'SUMMARY'], rows),
  )
}
