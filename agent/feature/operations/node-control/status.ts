import { resolve } from 'node:path'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { type NodeStatus, readStatus } from '../../../framework/status.ts'
import { nodeStatusCall } from './rpc.ts'

/** The status of the command's node. Undefined if that is the node on this machine, and it is not running. */
export function statusOfNode(flags: RunningNodeFlags): Promise<NodeStatus | undefined> {
  return flags.remote
    ? askNode(flags, nodeStatusCall)
    : readStatus(dataDirectoryAt(resolve(flags.dataDir)).statusSocket)
}
