import { listSessionsCall, sessionsText } from '../../feature/network/bgp/index.ts'
import { clusterTrafficCall, maxDays, trafficCall, trafficText } from '../../feature/network/traffic/index.ts'
import { statusOfNode } from '../../feature/operations/node-control/index.ts'
import { askNode, atNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type CommandGroup, type Subcommand } from '../../framework/command.ts'
import { failureText } from '../../framework/health.ts'
import { type NodeTransport, networkTransportsCall } from '../../network/rpc.ts'
import { check } from './network-check.ts'

interface Flags extends RunningNodeFlags {
  passive?: boolean
  traffic?: boolean
  days?: string
  node?: string[]
  allNodes?: boolean
}

const paths: Subcommand<Flags> = {
  name: 'paths',
  summary: 'show the state of the pod network between this node and the others, and daily traffic',
  description:
    'Probes the path to every node, which opens idle links and costs some kilobytes per node. ' +
    'The exit status is 1 if a node is unreachable or a health check of the network fails.',
  examples: {
    'skein network': "Show the path, round-trip time and packet loss to each node, and this node's recent traffic.",
    'skein network --passive': 'Show what is already known, without sending anything.',
    'skein network --traffic --days 31': "Show this node's traffic in the last month, by day and purpose.",
    'skein network --traffic --all-nodes': 'Ask every node for its traffic of today and yesterday.',
  },
  declare(command) {
    declareDataDirectory(command)
    command
      .argument('[node]', 'show the paths of this node')
      .option('--passive', 'do not probe the paths that are idle')
      .option('--traffic', 'show only the traffic outside the local network, by day and purpose')
      .option('--days <number>', `days of traffic to show, at most ${maxDays} (default: 7, or 2 for other nodes)`)
      .option('--node <name...>', 'show the traffic of these nodes')
      .option('--all-nodes', 'show the traffic of all nodes')
  },
  /** Exit status 0 when every node is reached and no health check of the network fails, else 1. */
  async run(given, [name], context) {
    const flags = name === undefined ? given : atNode(given, name)
    if (flags.traffic || flags.allNodes || flags.node || flags.days !== undefined) return showTraffic(flags, context)
    const ways = await askNode(flags, networkTransportsCall, { isPassive: flags.passive })
    const status = await statusOfNode(flags)
    const failures = status?.failures?.filter(({ part }) => part === 'network') ?? []
    const lines = [waysText(ways), ...failures.map((failure) => `! ${failureText(failure)}`)]
    if (context.output === 'text') {
      if (status?.podCidrs?.some((cidr) => cidr.includes(':')))
        lines.push('', `Pod ranges of this node: ${status.podCidrs.join(', ')}`)
      // Edge nodes do not run BGP.
      const bgp = await askNode(flags, listSessionsCall, { isLocal: true }).then(sessionsText, () => '')
      if (bgp) lines.push('', bgp)
      // The feature that counts traffic may not be running.
      const traffic = await askNode(flags, trafficCall, { days: 2 }).catch(() => undefined)
      if (traffic !== undefined) lines.push('', trafficText([traffic]))
    }
    context.print(context.output === 'json' ? JSON.stringify(ways, undefined, 2) : lines.join('\n'))
    return failures.length === 0 && ways.every(({ isWorking }) => isWorking) ? 0 : 1
  },
}

export const command: CommandGroup = {
  subcommands: [paths, check],
  defaultSubcommand: 'paths',
  defaultTakesArgument: true,
}

/** Exit status 1 if a node's traffic is unknown. */
async function showTraffic(flags: Flags, context: CommandContext): Promise<number> {
  if (flags.allNodes && flags.node) throw new CommandError('use either --node or --all-nodes')
  const asksOthers = flags.allNodes || flags.node !== undefined
  const days = Number(flags.days ?? (asksOthers ? 2 : 7))
  if (!Number.isInteger(days) || days < 1 || days > maxDays)
    throw new CommandError(`--days must be a whole number from 1 to ${maxDays}`)
  const nodes = asksOthers
    ? await askNode(flags, clusterTrafficCall, { days, nodes: flags.node })
    : [await askNode(flags, trafficCall, { days })]
  context.print(context.output === 'json' ? JSON.stringify(nodes, undefined, 2) : trafficText(nodes))
  return nodes.some(({ error }) => error !== undefined) ? 1 : 0
}

/** A table with one row for each node. */
export function waysText(ways: NodeTransport[]): string {
  if (ways.length === 0) return 'there is no other node'
  const rows = ways.map(({ node, way, via, isWorking, isIdle, pods, roundTripMs, loss }) => [
    node,
    way,
    isWorking ? (isIdle ? 'idle' : 'ok') : pods === 'failing' ? 'pods unreachable' : 'no answer',
    roundTripMs === undefined ? '-' : `${roundTripMs.toFixed(1)} ms`,
    loss === undefined ? '-' : `${(loss * 100).toFixed(1)} %`,
    via?.replace(/[0-9a-f]{64}/, (key) => key.slice(0, 8)) ?? '',
  ])
  return tableText(['NODE', 'WAY', 'STATE', 'RTT', 'LOSS', 'VIA'], rows)
}
