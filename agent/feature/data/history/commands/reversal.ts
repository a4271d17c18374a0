import { isatty } from 'node:tty'
import type { Command } from 'commander'
import { printable } from '../../../../../mesh/logger/printable.ts'
import { confirm } from '../../../../framework/command/confirmation.ts'
import type { RemoteTarget } from '../../../../framework/command/remote-call.ts'
import { type ConfirmationFlags, declareConfirmation } from '../../../../framework/command/standard-flags.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import type { History } from '../api/root-history.ts'
import { nameText, type ReversalSpec, type ReversalStatus } from '../shared/kinds.ts'
import { diffText } from './diff.ts'

/** The flags that undo and restore share. */
export interface ReversalFlags extends ConfirmationFlags {
  remote?: RemoteTarget
  namespace?: string
  message?: string
  discardData?: boolean
}

export function declareReversalFlags(command: Command): void {
  command
    .option('-m, --message <text>', 'reason to record in the log')
    .option('--discard-data', 'allow deleting the data of volumes and snapshots, and objects with finalizers')
  declareConfirmation(command)
}

/** Shows the changes and applies them. On a terminal it asks for confirmation first. */
export async function runReversal(
  what: ReversalSpec,
  flags: ReversalFlags,
  context: CommandContext,
  history: History,
): Promise<number> {
  const { namespace, message: reason, discardData, dryRun = false, yes } = flags
  const spec = { ...what, namespace, reason, discardData }
  const isAsked = !dryRun && !yes && isatty(0)
  let status = await history.reverse(spec, dryRun || isAsked)
  tell(status, context)
  if (isAsked && status.changes.length > 0) {
    await confirm(flags, `${status.message}: change ${countText(status)}?`)
    status = await history.reverse({ ...spec, digest: status.digest }, false)
    if (context.output === 'json' || status.obstacles.length > 0) tell(status, context)
  }
  if (context.output === 'text') context.print(printable(`${status.message}: ${outcomeText(status)}`))
  if (status.unfinished) throw new CommandError('the request was only partly completed: the notes say what to do next')
  return 0
}

/** Prints the changes or the obstacles. Throws CommandError if there are obstacles. */
function tell(status: ReversalStatus, { print, output, color }: CommandContext): void {
  const { message, changes, notes, obstacles } = status
  if (output === 'json') print(JSON.stringify(status))
  else if (obstacles.length > 0) for (const one of obstacles) print(printable(`${nameText(one)}: ${one.message}`))
  else {
    for (const change of changes) print(`${diffText(change, color)}\n`)
    for (const note of notes) print(printable(`! ${note}`))
  }
  if (obstacles.length > 0)
    throw new CommandError(printable(`${message} cannot be applied completely: nothing was changed`))
}

const countText = ({ changes: { length } }: ReversalStatus) => (length === 1 ? '1 object' : `${length} objects`)

function outcomeText(status: ReversalStatus): string {
  if (status.changes.length === 0) return 'there is nothing to change'
  if (status.revision === undefined) return `${countText(status)} would be changed`
  if (status.unfinished) return `${countText(status)} changed in revision ${status.revision}`
  return `${countText(status)} changed; skein undo ${status.revision} reverts that`
}
