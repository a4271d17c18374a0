import type { Command } from 'commander'
import {
  askNode,
  declareDataDirectory,
  nodeItems,
  type RunningNodeFlags,
} from '../../../framework/command/running-node.ts'
import type { CommandContext, CommandModule } from '../../../framework/command.ts'
import type { History } from '../api/root-history.ts'
import { diffCall, exportCall, followCall, logCall, reverseCall, showCall, whyCall } from '../api/rpc.ts'

/** A command that is the same as `skein` on a node and as `kubectl skein` anywhere. */
export interface HistoryCommand<Flags> {
  declare(command: Command): void
  run(flags: Flags, args: string[], context: CommandContext, history: History): Promise<number>
}

/** It asks the node that runs here. */
export function onNode<Flags>(
  of: HistoryCommand<Flags>,
): CommandModule<Flags & RunningNodeFlags> & { of: HistoryCommand<Flags> } {
  return {
    of,
    declare(command) {
      of.declare(command)
      declareDataDirectory(command)
    },
    run: (flags, args, context) => of.run(flags, args, context, historyOfNode(flags)),
  }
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
