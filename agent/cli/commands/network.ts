import { resolve } from 'node:path'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import type { CommandModule } from '../../framework/command.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { failureText } from '../../framework/health.ts'
import { readStatus } from '../../framework/status.ts'
import { type NodeTransport, networkTransportsCall } from '../../network/rpc.ts'

export const command: CommandModule<RunningNodeFlags> = {
  description: 'The exit status is 1 if a node is unreachable or a health check of the network fails.',
  examples: { 'skein network': 'Show the path, round-trip time and packet loss to each node.' },
  declare: declareDataDirectory,
  /** Exit status 0 when every node is reached and no health check of the network fails, else 1. */
  async run(flags, _args, context) {
    const ways = await askNode(flags, networkTransportsCall)
    const status = await readStatus(dataDirectoryAt(resolve(flags.dataDir)).statusSocket)
    const failures = status?.failures?.filter(({ part }) => part === 'network') ?? []
    const lines = [waysText(ways), ...failures.map((failure) => `! ${failureText(failure)}`)]
    context.print(context.output === 'json' ? JSON.stringify(ways, undefined, 2) : lines.join('\n'))
    return failures.length === 0 && ways.every(({ isWorking }) => isWorking) ? 0 : 1
  },
}

/** A table with one row for each node. */
export function waysText(ways: NodeTransport[]): string {
  if (ways.length === 0) return 'there is no other node'
  const rows = ways.map(({ node, way, via, isWorking, pods, roundTripMs, loss }) => [
    node,
    way,
    isWorking ? 'ok' : pods === 'failing' ? 'pods unreachable' : 'no answer',
    roundTripMs === undefined ? '-' : `${roundTripMs.toFixed(1)} ms`,
    loss === undefined ? '-' : `${(loss * 100).toFixed(1)} %`,
    via ?? '',
  ])
  return tableText(['NODE', 'WAY', 'STATE', 'RTT', 'LOSS', 'VIA'], rows)
}
