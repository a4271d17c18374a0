import type { Command } from 'commander'
import type { CommandContext, CommandModule } from '../../../framework/command/command.ts'
import {
  askNode,
  declareDataDirectory,
  nodeLines,
  type RunningNodeFlags,
} from '../../../framework/command/running-node.ts'
import type { History } from '../root-history.ts'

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
  const lines = (name: string) =>
    async function* (request: object) {
      for await (const line of nodeLines(flags, name, request)) yield JSON.parse(line)
    }
  return {
    log: (request) => askNode(flags, 'history-log', request),
    why: (spec) => askNode(flags, 'history-why', spec),
    reverse: (spec, dryRun) => askNode(flags, 'history-reverse', { spec, dryRun }),
    follow: lines('history-follow'),
    show: lines('history-show'),
    diff: lines('history-diff'),
    exported: lines('history-export'),
  }
}
