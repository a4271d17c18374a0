import { stateText, statusLines } from '../../../api/object/health/server-state.ts'
import { endOfWaiting } from '../../cluster/recovery/end-of-waiting.ts'
import {
  type AwaitedNode,
  drainAndRemoveCall,
  type ListedNode,
  listAwaitedCall,
  listNodesCall,
  nodeDataCall,
  removalWarningsCall,
  removeNodeCall,
  type VotersView,
  votersCall,
} from '../../cluster/rpc.ts'
import { chooseEntryNode } from '../../feature/access/keys/index.ts'
import {
  askNode,
  declareDataDirectory,
  nodeItems,
  type RunningNodeFlags,
} from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../framework/command.ts'
import { flagDurationMs } from '../../framework/duration.ts'

const list: Subcommand<RunningNodeFlags & { awaited?: boolean }> = {
  name: 'list',
  summary: 'list the members of the cluster, and whether this node is connected to them',
  examples: { 'skein node list': 'Show each node with its state, site, version and addresses.' },
  declare(command) {
    command.option('--awaited', 'list the former members that have not rejoined since a restore or recovery')
  },
  async run(flags, _args, context) {
    const nodes = await (flags.awaited ? askNode(flags, listAwaitedCall) : askNode(flags, listNodesCall))
    context.print(
      context.output === 'json'
        ? JSON.stringify(nodes, undefined, 2)
        : nodesText(seenFrom(flags, nodes), context.isTerminal),
    )
    if (context.output === 'json') return 0
    const notes = nodes.flatMap(({ name, status }) => (status?.state === 'starting' ? [] : statusLines(name, status)))
    if (!context.isTerminal) for (const note of notes) context.log.warn(note)
    else if (notes.length > 0) context.print(['', ...notes].join('\n'))
    return 0
  },
}

const remove: Subcommand<RunningNodeFlags & { force?: boolean; drain?: boolean; timeout?: string }> = {
  name: 'remove',
  summary: 'remove a node from the cluster, or give up an awaited node',
  description: 'Run this on another node. Then run skein uninstall on the removed server, if it still exists.',
  examples: {
    'skein node remove server-3 --drain': 'Move the pods away, remove the node, and delete its Node object.',
    'skein node remove server-3': 'Only end the membership of server-3.',
  },
  declare(command) {
    command
      .argument('<name>', 'name of the node, as skein node list shows it')
      .option('--drain', 'evict its pods first, and delete its Node object afterwards')
      .option('--timeout <duration>', 'with --drain: how long to wait for pods and volumes to move (default: 10m)')
      .option('--force', 'remove it even if it has the newest or only data of a volume, or pods that cannot move')
  },
  async preview(flags, [name = '']) {
    await chooseEntryNode(flags, { avoided: [name] })
    const awaited = await askNode(flags, listAwaitedCall)
    const members = seenFrom(flags, [...(await askNode(flags, listNodesCall)), ...awaited])
    const member = members.find((node) => node.name === name)
    // With --drain, the command also finishes a removal that was interrupted.
    if (!member && !flags.drain) throw new CommandError(`no node is named ${name}: see skein node list`)
    const unknown = (error: Error) => [`unknown (${error.message})`]
    const data = await askNode(flags, nodeDataCall, { name }).catch(unknown)
    const warnings = await askNode(flags, removalWarningsCall, { name }).catch(unknown)
    const { folders, deleted, orphans } = await volumesOnlyOn(flags, name).catch((error: Error) => ({
      folders: unknown(error),
      deleted: [],
      orphans: [],
    }))
    const fate = `${flags.drain ? 'move, or else ' : ''}${flags.force ? 'lose' : 'refuse to lose (without --force)'}`
    return [
      ...(flags.drain ? [`evict the pods of ${name}, and delete its Node object`] : []),
      `permanently remove the node ${name} (${member ? stateWord(member) : 'not a member'}) from the cluster`,
      ...data.map((phrase) => `${fate} this data: ${phrase}`),
      ...folders.map(
        (volume) =>
          `${flags.drain && !flags.force ? 'be unable to move' : 'leave behind'} this local-path volume: ${volume}`,
      ),
      ...deleted.map((volume) => `leave behind this volume in its trash, so that undo cannot return it: ${volume}`),
      ...orphans.map(
        (image) => `leave behind this orphaned image, which may have the newest data of its PVC: ${image}`,
      ),
      ...warnings.map((warning) => `affect other nodes: ${warning}`),
      ...endOfWaiting(awaited, [name]),
    ]
  },
  async run(flags, [name = ''], context) {
    const { force, drain, timeout } = flags
    if (timeout !== undefined && !drain) throw new CommandError('--timeout requires --drain', usageStatus)
    const timeoutMs = flagDurationMs(timeout ?? '10m')
    if (timeoutMs === undefined)
      throw new CommandError(`--timeout ${timeout}: expected a duration such as 10m`, usageStatus)
    await chooseEntryNode(flags, { avoided: [name] })
    const isText = context.output !== 'json'
    if (drain) {
      for await (const step of nodeItems(flags, drainAndRemoveCall, { name, force, timeoutMs })) {
        if (isText) context.print(step)
      }
    } else {
      const { warnings = [] } = await askNode(flags, removeNodeCall, { name, force })
      for (const warning of warnings) context.log.warn(warning)
    }
    context.print(isText ? `node ${name} was removed from the cluster` : JSON.stringify({ name }))
    if (isText && !drain) context.print(`its Node object stays: delete it with kubectl delete node ${name}`)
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

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, remove, voters],
}

async function volumesOnlyOn(
  flags: RunningNodeFlags,
  node: string,
): Promise<Record<'folders' | 'deleted' | 'orphans', string[]>> {
  const { volumeOverviewCall } = await import('../../feature/data/volumes/index.ts')
  const { summaries, deleted = [], orphanImages = [] } = await askNode(flags, volumeOverviewCall)
  const textOf = ({ name, namespace, pvc }: { name: string; namespace?: string; pvc?: string }): string =>
    pvc ? `${namespace}/${pvc}` : name
  return {
    folders: summaries
      .filter(({ mode, primary }) => mode === 'local-path' && primary === node)
      .map((one) => `${textOf(one)} (last backup: ${one.lastBackup ?? 'none'})`),
    deleted: deleted.filter(({ nodes }) => nodes.join() === node).map(textOf),
    orphans: orphanImages
      .filter((image) => image.node === node)
      .map(({ name, pvc }) => (pvc ? `${name} (${pvc})` : name)),
  }
}

function votersText({ wanted, members, voters }: VotersView): string {
  const possible = Math.min(wanted, members % 2 === 1 || voters.length === 2 ? members : members - 1)
  const rest = voters.length === possible ? '' : '; skein status shows why the change is pending'
  const few = possible < wanted ? ` (with ${members} nodes, only ${possible} can vote)` : ''
  return `desired voters: ${wanted}${few}; current voters: ${voters.join(', ')}${rest}`
}

/** The node that responds calls itself "this node", which is wrong on another machine. */
function seenFrom({ remote }: RunningNodeFlags, nodes: (ListedNode | AwaitedNode)[]): (ListedNode | AwaitedNode)[] {
  return nodes.map((node) => (remote && node.state === 'this node' ? { ...node, state: 'linked' } : node))
}

/** For a node without a status, because the feature health is not running. */
const linkWords: Record<string, string> = { linked: 'up', away: 'down' }

function stateWord({ state, status }: Pick<ListedNode | AwaitedNode, 'state' | 'status'>): string {
  return status && state !== 'this node' ? stateText(status.state) : (linkWords[state] ?? state)
}

/** In a pipe, the table keeps the columns and words that scripts rely on. */
function nodesText(nodes: (ListedNode | AwaitedNode)[], isTerminal: boolean): string {
  const hasEdges = nodes.some(({ role }) => role === 'edge')
  const rows = nodes.map(
    ({ name, role = 'peer', state, status, key, joined, addresses, site = '-', voter, version = '-' }) => {
      const details = [site, voter === undefined ? '-' : voter ? 'yes' : 'no', version]
      return [
        name,
        ...(hasEdges ? [role] : []),
        isTerminal ? stateWord({ state, status }) : state,
        key.slice(0, 8),
        joined,
        ...(isTerminal ? details : []),
        addresses.join(' '),
      ]
    },
  )
  const detailTitles = isTerminal ? ['SITE', 'VOTER', 'VERSION'] : []
  return tableText(
    ['NAME', ...(hasEdges ? ['ROLE'] : []), 'STATE', 'KEY', 'JOINED', ...detailTitles, 'ADDRESSES'],
    rows,
  )
}
