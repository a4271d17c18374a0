import { viewpoint } from '../../../framework/command/long-command.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandContext, CommandGroup, Subcommand } from '../../../framework/command.ts'
import {
  type FailoverChange,
  type FailoverConfiguration,
  type FailoverStatus,
  failoverStatusCall,
  setFailoverCall,
} from './rpc.ts'

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: "show the settings, this node's neighbours, and the nodes that are dead or cut off",
  examples: { 'skein failover status': 'Check that fast failover is enabled and that this node has neighbours.' },
  async run(flags, _args, context) {
    const result = await askNode(await viewpoint(flags, context), failoverStatusCall)
    context.print(context.output === 'json' ? JSON.stringify(result, undefined, 2) : statusText(result))
    return 0
  },
}

const enable: Subcommand<RunningNodeFlags> = {
  name: 'enable',
  summary: "replace a dead node's Deployment pods within seconds, in all namespaces",
  examples: { 'skein failover enable': 'Turn on fast failover in an upgraded cluster.' },
  run: (flags, _args, context) => change(flags, { enabled: 'true' }, context),
}

const disable: Subcommand<RunningNodeFlags> = {
  name: 'disable',
  summary: 'use fast failover only in autonomous namespaces',
  examples: { 'skein failover disable': 'Let other pods wait for their tolerations, as in Kubernetes.' },
  run: (flags, _args, context) => change(flags, { enabled: 'false' }, context),
}

const set: Subcommand<RunningNodeFlags & { loneNodeToleration: string }> = {
  name: 'set',
  summary: 'set the default toleration for nodes without neighbours',
  examples: { 'skein failover set --lone-node-toleration 30s': 'Evict pods 30 s after such a node becomes NotReady.' },
  declare(command) {
    command.requiredOption(
      '--lone-node-toleration <duration>',
      'how long pods stay on an unreachable node that is alone in its site',
    )
  },
  run: (flags, _args, context) => change(flags, { loneNodeToleration: flags.loneNodeToleration }, context),
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status, enable, disable, set] }

async function change(flags: RunningNodeFlags, request: FailoverChange, context: CommandContext): Promise<number> {
  const result = await askNode(flags, setFailoverCall, request)
  context.print(context.output === 'json' ? JSON.stringify(result, undefined, 2) : configurationText(result))
  return 0
}

function configurationText({ enabled, loneNodeTolerationSeconds }: FailoverConfiguration): string {
  return [
    `fast failover: ${enabled ? 'enabled in all namespaces' : 'only in autonomous namespaces'}`,
    `default toleration on a node without neighbours: ${loneNodeTolerationSeconds}s`,
  ].join('\n')
}

function statusText(status: FailoverStatus): string {
  const neighbours = status.neighbours.map(({ name, address, state }) => [name, address, state])
  const nodes = status.nodes.map(({ name, verdict, since = '-', reportedBy }) => [
    name,
    verdict,
    since,
    reportedBy.join(', ') || '-',
  ])
  return [
    configurationText(status),
    neighbours.length > 0
      ? tableText(['NEIGHBOUR', 'ADDRESS', 'STATE'], neighbours)
      : 'this node has no neighbours on its local network',
    ...(nodes.length > 0 ? [tableText(['NODE', 'VERDICT', 'SINCE', 'REPORTED BY'], nodes)] : []),
  ].join('\n\n')
}
