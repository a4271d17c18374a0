import type { Command } from 'commander'
import {
  askNode,
  declareDataDirectory,
  nodeItems,
  type RunningNodeFlags,
} from '../../../../framework/command/running-node.ts'
import type { CommandContext, CommandModule, Examples } from '../../../../framework/command.ts'
import type { History } from '../api/root-history.ts'
import { diffCall, exportCall, followCall, logCall, reverseCall, showCall, whyCall } from '../api/rpc.ts'
import { ApiHistory } from './api-history.ts'
import { connectionTransport } from './api-transports.ts'

/** A command that works both as `skein` on a node and as `kubectl skein` on any machine. */
export interface HistoryCommand<Flags> {
  description: string
  /** They must also work with `kubectl` in front. */
  examples: Examples
  declare(command: Command): void
  run(flags: Flags, args: string[], context: CommandContext, history: History): Promise<number>
}

/** The form of the command for `skein` itself. */
export function onNode<Flags>(
  of: HistoryCommand<Flags>,
): CommandModule<Flags & RunningNodeFlags> & { of: HistoryCommand<Flags> } {
  return {
    of,
    description: of.description,
    examples: of.examples,
    declare(command) {
      of.declare(command)
      declareDataDirectory(command)
    },
    run: async (flags, args, context) => of.run(flags, args, context, await historyFor(flags, context)),
  }
}

/** The admin calls work with root's permissions and under root's name, so a user's queries go to the history API. */
async function historyFor(flags: RunningNodeFlags, context: CommandContext): Promise<History> {
  const { remote } = flags
  const ofNode = historyOfNode(flags)
  if (!remote || remote.isSocket) return ofNode
  const transport = connectionTransport(await remote.connection(), (text) => context.log.warn(text))
  const ofUser = new ApiHistory(transport, ofNode.exported)
  return remote.node === undefined ? ofUser : { ...ofNode, reverse: ofUser.reverse }
}

function historyOfNode(flags: RunningNodeFlags): History {
  return {
    log: (request) => askNode(flags, logCall, request),
    why: (spec) => askNode(flags, whyCall, spec),
    reverse: (spec, dryRun) => askNode(flags, reverseCall, { spec, dryRun }),
    follow: (request) => nodeItems(flags, followCall, request),
    show: (request) => nodeItems(flags, showCall, request),
    diff: (spec) => nodeItems(flags, diffCall, spec),
    exported: (request) => nodeItems(flags, exportCall, request),
  }
}
