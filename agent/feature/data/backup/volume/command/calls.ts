/** What the subcommands share. */

import type { Command } from 'commander'
import { pinned } from '../../../../../framework/command/long-command.ts'
import type { RunningNodeFlags } from '../../../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../../../framework/command.ts'
import { isRepositoryPath } from '../model/backup.ts'
import type { Outcome, Update } from '../model/rpc.ts'
import { outcomeText, progressText } from './text.ts'

export const claimHelp = 'the PVC, as NAMESPACE/NAME'

export type UnlockFlags = RunningNodeFlags & { recoveryKeyFile?: string }

export function declareUnlock(command: Command): Command {
  return command.option(
    '--recovery-key-file <file>',
    'also open the backups from after a key rotation that a restored cluster lacks',
  )
}

/** Returns the flags for further calls, because only one node gets the passwords. */
export async function unlock(flags: UnlockFlags): Promise<RunningNodeFlags> {
  if (!flags.recoveryKeyFile) return flags
  const target = flags.remote ? await pinned(flags) : flags
  await (await import('./password.ts')).unlockBackups(target, flags.recoveryKeyFile)
  return target
}

export function checked<Claim extends string | undefined>(claim: Claim): Claim {
  if (claim === undefined || isRepositoryPath(claim, 2)) return claim
  throw new CommandError(`expected a PVC as NAMESPACE/NAME, such as default/data, not ${JSON.stringify(claim)}`)
}

/** Prints each outcome as it arrives, and the progress every few seconds. */
export async function follow(
  updates: AsyncIterable<Update>,
  verb: string,
  none: string,
  context: CommandContext,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = []
  let seconds = 0
  for await (const { outcome, progress } of updates) {
    if (outcome) outcomes.push(outcome)
    if (context.output === 'json') continue
    if (outcome) context.print(outcomeText(outcome, verb))
    if (progress && ++seconds % (context.isTerminal ? 3 : 30) === 0)
      context.print(`${progress.claim}: ${progressText(progress)}`)
  }
  if (context.output === 'json') context.print(JSON.stringify({ volumes: outcomes }))
  else if (outcomes.length === 0) context.print(none)
  return outcomes
}
