import { resolve } from 'node:path'
import type { Command } from 'commander'
import { AdminRefusal, askAdmin, NoNodeRuns, streamAdmin } from '../admin-rpc.ts'
import { dataDirectoryAt, defaultDataDirectory } from '../data-directory.ts'
import { CommandError } from './command.ts'

export interface RunningNodeFlags {
  dataDir: string
}

/** The flag by which a command finds the node that runs on this machine. */
export function declareDataDirectory(command: Command): void {
  command.option('--data-dir <directory>', 'where the node keeps its data', defaultDataDirectory)
}

/** Asks the node that runs here. Throws CommandError with one line for people. */
export async function askNode<Answer>(
  { dataDir }: RunningNodeFlags,
  name: string,
  request: object = {},
): Promise<Answer> {
  const { root, adminSocket } = dataDirectoryAt(resolve(dataDir))
  try {
    return (await askAdmin(adminSocket, name, request)) as Answer
  } catch (error) {
    throw forPeople(error, root)
  }
}

/** The lines of an answer that comes bit by bit, such as JSON lines. Throws as `askNode` does. */
export async function* nodeLines(
  { dataDir }: RunningNodeFlags,
  name: string,
  request: object = {},
): AsyncGenerator<string> {
  const { root, adminSocket } = dataDirectoryAt(resolve(dataDir))
  try {
    yield* linesOf(streamAdmin(adminSocket, name, request))
  } catch (error) {
    throw forPeople(error, root)
  }
}

export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop()!
    yield* lines
  }
  if (rest !== '') yield rest
}

function forPeople(error: unknown, root: string): unknown {
  if (error instanceof NoNodeRuns) return new CommandError(`no node runs on ${root}: start it by skein start`)
  return error instanceof AdminRefusal ? new CommandError(error.message) : error
}
