import { isTransient, type PinnedFlags, retrying } from '../../../../../framework/command/long-command.ts'
import { askNode, nodeItems } from '../../../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../../../framework/command.ts'
import { cancelRestoreCall, followRestoreCall, type RestoreRequest, restoreCall, type Update } from '../model/rpc.ts'

const patienceMs = 10 * 60_000

/** Follows a restore across broken connections. Ctrl-C cancels the restore, and a second Ctrl-C only ends the command. */
export async function* restoreRemotely(
  flags: PinnedFlags,
  request: RestoreRequest,
  context: CommandContext,
): AsyncGenerator<Update> {
  const job = crypto.randomUUID()
  const cancel = (): void => {
    context.log.warn('cancelling the restore')
    askNode(flags, cancelRestoreCall, { job }).catch(({ message }: Error) =>
      context.log.warn('the restore was not cancelled', { error: message }),
    )
  }
  let seen = 0
  let updates = nodeItems(flags, restoreCall, { ...request, job })
  // It never sends the request again: a restarted node would replace the data a second time.
  const next = (): Promise<IteratorResult<Update>> =>
    updates.next().catch((error) => {
      updates = nodeItems(flags, followRestoreCall, { job, seen })
      throw error
    })
  process.once('SIGINT', cancel)
  try {
    for (;;) {
      const { done, value } = await retrying(patienceMs, context, next)
      if (done) return
      if (value.outcome) seen++
      yield value
    }
  } catch (error) {
    if (!isTransient(error)) throw error
    throw new CommandError(
      `${(error as Error).message}. The restore continues as long as ${flags.remote.node} runs: see skein volumes backups`,
    )
  } finally {
    process.off('SIGINT', cancel)
  }
}
