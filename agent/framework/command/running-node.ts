import { resolve } from 'node:path'
import type { Command } from 'commander'
import {
  AdminRefusal,
  type ByteStreamCall,
  type ItemStreamCall,
  type JsonCall,
  type RequestArgument,
} from '../admin-rpc.ts'
import { askAdmin, linesOf, NoNodeRuns, streamAdmin, streamAdminItems } from '../admin-socket/client.ts'
import { CommandError } from '../command.ts'
import { dataDirectoryAt, defaultDataDirectory, isLocked } from '../data-directory.ts'
import { readStatus } from '../status.ts'
import { noNodeText } from './no-node.ts'

export interface RunningNodeFlags {
  dataDir: string
}

/** The flag by which a command finds the node that runs on this machine. */
export function declareDataDirectory(command: Command): void {
  command.option('--data-dir <directory>', "the node's data directory", defaultDataDirectory)
}

/** Makes an admin call to the node that runs on this machine. A refusal or a missing node becomes a CommandError. */
export async function askNode<Request, Response>(
  { dataDir }: RunningNodeFlags,
  call: JsonCall<Request, Response>,
  ...request: RequestArgument<NoInfer<Request>>
): Promise<Response> {
  const { root, adminSocket } = dataDirectoryAt(resolve(dataDir))
  try {
    return await askAdmin(adminSocket, call, ...request)
  } catch (error) {
    throw await commandErrorOf(error, root)
  }
}

/** The lines of a streamed text response. Throws as `askNode` does. */
export function nodeLines<Request>(
  flags: RunningNodeFlags,
  call: ByteStreamCall<Request>,
  ...request: RequestArgument<NoInfer<Request>>
): AsyncGenerator<string> {
  return streamOfNode(flags, (socket) => linesOf(streamAdmin(socket, call, ...request)))
}

/** The values of a streamed response. Throws as `askNode` does. */
export function nodeItems<Request, Item>(
  flags: RunningNodeFlags,
  call: ItemStreamCall<Request, Item>,
  ...request: RequestArgument<NoInfer<Request>>
): AsyncGenerator<Item> {
  return streamOfNode(flags, (socket) => streamAdminItems(socket, call, ...request))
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
