/** Decides whether a command works on this machine's node, on another node, or through a kubeconfig. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import type { ClusterConnection, EntryChoice } from '../framework/command/cluster-connection.ts'
import { type DeclaredCommand, isTargetFlag } from '../framework/command/command-tree.ts'
import type { RemoteTarget } from '../framework/command/remote-call.ts'
import { CommandError, type CommandModule, usageStatus } from '../framework/command.ts'
import { dataDirectoryAt, isLocked } from '../framework/data-directory.ts'
import { isClientBuild } from '../framework/release.ts'
import { refuseOnClient } from './remote/client-commands.ts'
import { kubeconfigFiles } from './remote/kubeconfig-files.ts'

type Environment = Record<string, string | undefined>

/** A stopped node counts: its commands must fail, and not go to some other cluster in root's kubeconfig. */
function hasNode(root: string): boolean {
  const { nodeKey, run } = dataDirectoryAt(root)
  return existsSync(dirname(nodeKey)) || existsSync(run) || isLocked(root)
}

/** Replaces `dataDir` in the flags by `remote` if the command is not for this machine's node. Disposing closes the connection. */
export function applyTarget(
  command: DeclaredCommand,
  module: CommandModule,
  flags: Record<string, unknown>,
  env: Environment,
  warn: (message: string) => void = () => {},
): AsyncDisposable | undefined {
  if (isClientBuild) refuseOnClient(command)
  const given = command.options.filter(isTargetFlag).map((flag) => [flag.name(), flags[flag.name()]])
  if (given.length === 0) return undefined
  const empty = given.find(([, value]) => value === '')
  if (empty) throw new CommandError(`--${empty[0]} is empty: give a name, or leave it out`, usageStatus)
  const { kubeconfig, context, node }: Environment = Object.fromEntries(given)
  const dataDir = flags.dataDir as string
  const source = command.getOptionValueSource('dataDir')
  const isChosen = kubeconfig !== undefined || context !== undefined
  if (isChosen && source === 'cli')
    throw new CommandError(
      "--data-dir names this machine's node: leave it out with --kubeconfig and --context",
      usageStatus,
    )
  const usesApi =
    isClientBuild || isChosen || (source === 'default' && !hasNode(dataDir) && kubeconfigFiles(env).length > 0)
  if (!usesApi && node === undefined) return undefined
  if (module.needsNode && flags.node === undefined)
    throw new CommandError(`skein ${command.path} acts on one node: name it with --node`, usageStatus)
  // The kubeconfig is read again at each reconnect.
  const warned = new Set<string>()
  const warnOnce = (message: string): void => {
    if (!warned.has(message)) warn(message)
    warned.add(message)
  }
  let entry: EntryChoice | undefined
  const connect = async (): Promise<ClusterConnection> =>
    usesApi
      ? (await import('./remote/connection.ts')).connectToCluster({ kubeconfig, context, entry, warn: warnOnce }, env)
      : (await import('../framework/command/running-node.ts')).socketConnection(dataDir)
  let opened: Promise<ClusterConnection> | undefined
  const reconnect = async (choice = entry): Promise<void> => {
    await (await opened?.catch(() => undefined))?.close()
    opened = undefined
    entry = choice
  }
  flags.remote = {
    node,
    reconnect,
    isSocket: !usesApi,
    connection: () => (opened ??= connect()),
    dashboardLink: async () => (await import('./login/dashboard-link.ts')).dashboardLink({ kubeconfig, context }, env),
  } satisfies RemoteTarget
  // Otherwise, code that opens the data directory would silently work on the wrong node.
  Object.defineProperty(flags, 'dataDir', {
    enumerable: false,
    get() {
      throw new CommandError(`skein ${command.path} needs the node's own files for this: run it there as root`)
    },
  })
  return { [Symbol.asyncDispose]: () => reconnect() }
}
