import { type ListedNode, listNodesCall, removeNodeCall, type VotersView, votersCall } from '../../cluster/rpc.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../framework/command.ts'

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the members of the cluster, and whether this node is connected to them',
  examples: { 'skein node list': 'Show each node with its state and addresses.' },
  ignoredArguments: 1,
  async run(flags, _args, context) {
    const nodes = await askNode(flags, listNodesCall)
    context.print(context.output === 'json' ? JSON.stringify(nodes, undefined, 2) : nodesText(nodes))
    return 0
  },
}

const remove: Subcommand<RunningNodeFlags & { force?: boolean }> = {
  name: 'remove',
  summary: 'remove a node from the cluster',
  description: 'Run this on another node. Then run skein uninstall on the removed server, if it still exists.',
  examples: { 'skein node remove server-3': 'Remove the node server-3.' },
  declare(command) {
    command.argument('<name>', 'name of the node, as skein node list shows it')
    command.option('--force', 'remove it even if it has the newest or only data of a copied or mirrored volume')
  },
  async run(flags, [name = ''], context) {
    const removed = await askNode(flags, removeNodeCall, { name, force: flags.force })
    context.print(
      context.output === 'json' ? JSON.stringify(removed) : `node ${removed.name} was removed from the cluster`,
    )
    return 0
  },
}

const voters: Subcommand<RunningNodeFlags> = {
  name: 'voters',
  summary: 'show the Raft voters, or set their number',
  description:
    'Voters are the nodes that form the quorum. Three voters tolerate the loss of one, and five the loss of two.',
  examples: {
    'skein node voters': 'Show which nodes vote.',
    'skein node voters 5': 'Use five voters as soon as the cluster has five nodes.',
  },
  declare(command) {
    command.argument('[count]', 'number of voters: 1, 3 or 5')
  },
  async run(flags, [count], context) {
    const wanted = count === undefined ? undefined : Number(count)
    if (wanted !== undefined && !Number.isFinite(wanted)) {
      throw new CommandError(`the number of voters must be 1, 3 or 5, not '${count}'`, usageStatus)
    }
    const view = await askNode(flags, votersCall, { wanted })
    context.print(context.output === 'json' ? JSON.stringify(view) : votersText(view))
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [list, remove, voters] }

function votersText({ wanted, members, voters }: VotersView): string {
  const possible = Math.min(wanted, members % 2 === 1 ? members : members - 1)
  const rest = voters.length === possible ? '' : '; skein status shows why the change is pending'
  const few = possible < wanted ? ` (with ${members} nodes, only ${possible} can vote)` : ''
  return `desired voters: ${wanted}${few}; current voters: ${voters.join(', ')}${rest}`
}

function nodesText(nodes: ListedNode[]): string {
  const rows = nodes.map(({ name, state, key, joined, addresses }) => {
    return [name, state, key.slice(0, 8), joined, addresses.join(' ')]
  })
  return tableText(['NAME', 'STATE', 'KEY', 'JOINED', 'ADDRESSES'], rows)
}
