import { resolve } from 'node:path'
import type { Command } from 'commander'
import {
  AdminRefusal,
  type ByteStreamCall,
  type ItemStreamCall,
  type JsonCall,
  type RequestArgument,
} from '../admin-rpc.ts'
import { askAdmin, linesOf, NoNodeRuns, postToSocket, streamAdmin, streamAdminItems } from '../admin-socket/client.ts'
import { CommandError } from '../command.ts'
import { dataDirectoryAt, defaultDataDirectory, isLocked } from '../data-directory.ts'
import { readStatus } from '../status.ts'
import type { ClusterConnection } from './cluster-connection.ts'
import { DeclaredCommand } from './command-tree.ts'
import { noNodeText } from './no-node.ts'
import { type RemoteTarget, remoteCall } from './remote-call.ts'

export interface RunningNodeFlags {
  /** Reading it throws if `remote` is set. */
  dataDir: string
  remote?: RemoteTarget
}

/** Declares the flags by which a command finds its node: `--data-dir` and, unless it `isLocal`, `--kubeconfig`, `--context` and `--node`. */
export function declareDataDirectory(command: Command): void {
  command.option('--data-dir <directory>', "the node's data directory", defaultDataDirectory)
  if (command instanceof DeclaredCommand) command.callsNode = true
}

/** The same flags, with calls going to the named node. */
export function atNode<Flags extends RunningNodeFlags>(flags: Flags, node: string): Flags {
  const via = flags.remote ?? { isSocket: true, connection: async () => socketConnection(flags.dataDir) }
  return Object.create(flags, { remote: { value: { ...via, node }, enumerable: true } })
}

/** Makes an admin call to the command's node. A refusal or a missing node becomes a CommandError. */
export async function askNode<Request, Response>(
  flags: RunningNodeFlags,
  call: JsonCall<Request, Response>,
  ...request: RequestArgument<NoInfer<Request>>
): Promise<Response> {
  if (!flags.remote) return onSocket(flags.dataDir, (socket) => askAdmin(socket, call, ...request))
  const namespace = 'namespace' in flags && typeof flags.namespace === 'string' ? flags.namespace : undefined
  const parts = await Array.fromAsync(remoteCall(flags.remote, call.name, request[0], namespace))
  return parts.find((part) => 'result' in part)?.result as Response
}

/** A streamed response. Throws as `askNode` does. */
export async function* nodeBytes<Request>(
  flags: RunningNodeFlags,
  call: ByteStreamCall<Request>,
  ...request: RequestArgument<NoInfer<Request>>
): AsyncGenerator<Uint8Array> {
  if (!flags.remote) return yield* streamOfNode(flags, (socket) => streamAdmin(socket, call, ...request))
  for await (const part of remoteCall(flags.remote, call.name, request[0])) if ('bytes' in part) yield part.bytes
}

/** The lines of a streamed text response. Throws as `askNode` does. */
export function nodeLines<Request>(
  flags: RunningNodeFlags,
  call: ByteStreamCall<Request>,
  ...request: RequestArgument<NoInfer<Request>>
): AsyncGenerator<string> {
  return linesOf(nodeBytes(flags, call, ...request))
}

/** The values of a streamed response. Throws as `askNode` does. */
export async function* nodeItems<Request, Item>(
  flags: RunningNodeFlags,
  call: ItemStreamCall<Request, Item>,
  ...request: RequestArgument<NoInfer<Request>>
): AsyncGenerator<Item> {
  if (!flags.remote) return yield* streamOfNode(flags, (socket) => streamAdminItems(socket, call, ...request))
  for await (const part of remoteCall(flags.remote, call.name, request[0])) if ('item' in part) yield part.item as Item
}

/** The node on this machine, for calls that it passes on to another node. */
export function socketConnection(dataDir: string): ClusterConnection {
  return {
    name: 'the node on this machine',
    fetch: (path, init) => onSocket(dataDir, (socket) => postToSocket(socket, path, init?.body, init?.signal)),
    close: async () => {},
  }
}

async function onSocket<Result>(dataDir: string, use: (socket: string) => Promise<Result>): Promise<Result> {
  const { root, adminSocket } = dataDirectoryAt(resolve(dataDir))
  try {
    return await use(adminSocket)
  } catch (error) {
    throw await commandErrorOf(error, root)
  }
}

async function* streamOfNode<Item>(
  { dataDir }: RunningNodeFlags,
  open: (socket: string) => AsyncIterable<Item>,
): AsyncGenerator<Item> {
  const { root, adminSocket } = dataDirectoryAt(resolve(dataDir))
  try {
    yield* open(adminSocket)
  } catch (error) {
    throw await commandErrorOf(error, root)
  }
}

async function commandErrorOf(error: unknown, root: string): Promise<unknown> {
  if (!(error instanceof NoNodeRuns)) return error instanceof AdminRefusal ? new CommandError(error.message) : error
  // A node that waits for a peer's state serves only its status.
  const status = await readStatus(dataDirectoryAt(root).statusSocket).catch(() => undefined)
  if (status === undefined || isLocked(root)) return new CommandError(noNodeText(root))
  return new CommandError(`the node on ${root} is not ready for commands: skein status shows what it is waiting for`)
}
