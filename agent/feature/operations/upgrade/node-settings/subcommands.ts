import type { Command } from 'commander'
import { printResult } from '../../../../framework/command/print-result.ts'
import { askNode, atNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type Subcommand, usageStatus } from '../../../../framework/command.ts'
import { changeSettingsCall, nodeValuesCall, settingsRolloutCall } from './rpc.ts'

type ScopeFlags = RunningNodeFlags & { all?: boolean; site?: string; node?: string }

function declareScope(command: Command): void {
  command
    .option('--all', 'for all nodes')
    .option('--site <name>', 'for the nodes of this site')
    .option('--node <name>', 'for this node')
}

const outcomes = {
  changed:
    'the nodes apply the change one at a time, while their pods keep running: follow it with skein node settings',
  retried: 'the failed settings are tried again: follow that with skein node settings',
  unchanged: 'these values are already set: see skein node settings',
}

async function change(flags: ScopeFlags, set: string[], unset: string[], context: CommandContext): Promise<number> {
  const { all, site, node } = flags
  if ([all, site, node].filter((one) => one !== undefined).length !== 1)
    throw new CommandError('give exactly one of --all, --site and --node', usageStatus)
  if (site === '' || node === '') throw new CommandError('the name of the site or node is empty', usageStatus)
  const result = await askNode(flags, changeSettingsCall, { site, node, set, unset })
  for (const note of result.notes) context.log.warn(note)
  return printResult(context, result, outcomes[result.outcome])
}

const set: Subcommand<ScopeFlags> = {
  name: 'set',
  summary: 'change settings of all nodes, a site or one node',
  description:
    "The agents restart one at a time. A node that loses contact or health returns to its previous settings, and the rollout stops. Repeat the command to try again. A node's own flags and configuration file override these settings.",
  examples: {
    'skein node set --all rendezvous=rendezvous.example.com:6444': 'Use this rendezvous server on all nodes.',
    'skein node set --site shop max-pods=50 device=scale=0403:6001': 'Change two settings in one site.',
  },
  declare(command) {
    command.argument('<key=value...>', 'a key of the configuration file and its value; repeat the key for a list')
    declareScope(command)
  },
  run: (flags, values, context) => change(flags, values, [], context),
}

const unset: Subcommand<ScopeFlags> = {
  name: 'unset',
  summary: 'undo skein node set, one node at a time',
  examples: { 'skein node unset --site shop max-pods': 'Use the value for all nodes again, or else the default.' },
  declare(command) {
    command.argument('<key...>', 'a key that skein node settings lists')
    declareScope(command)
  },
  run: (flags, keys, context) => change(flags, [], keys, context),
}

const settings: Subcommand<RunningNodeFlags> = {
  name: 'settings',
  summary: "show the node settings and their rollout, or one node's values and their sources",
  examples: {
    'skein node settings': 'Show the settings from the cluster, and which nodes have applied them.',
    'skein node settings shop-2': 'Show the values that this node runs with, and where each comes from.',
  },
  declare: (command) => void command.argument('[name]', 'name of a node'),
  async run(flags, [name = flags.remote?.node], context) {
    if (name !== undefined) {
      if (name === '' || (flags.remote?.node ?? name) !== name)
        throw new CommandError('name one node: see skein node list', usageStatus)
      const result = await askNode(atNode(flags, name), nodeValuesCall)
      const rows = result.values.map(({ key, value, source, note }) => [key, value, source, note])
      const table = tableText(['KEY', 'VALUE', 'SOURCE', 'NOTE'], rows)
      return printResult(context, result, `${table}\n\nAll other keys have their defaults.`)
    }
    const result = await askNode(flags, settingsRolloutCall)
    const lines = result.settings.map(({ scope, key, value }) => [scope, key, value])
    const nodes = result.nodes.map(({ node, site, state, message }) => [node, site, state, message])
    const head = lines.length > 0 ? tableText(['FOR', 'KEY', 'VALUE'], lines) : 'The cluster has no node settings.'
    return printResult(context, result, `${head}\n\n${tableText(['NODE', 'SITE', 'STATE', 'DETAIL'], nodes)}`)
  },
}

export const subcommands = [settings, set, unset]
