import { type NodeAssignment, readAssignment } from '../../cluster/assignment/node-assignment.ts'
import { assertAgrees } from '../../cluster/assignment/requested-assignment.ts'
import { plannedStartMode, type StartMode, startsAsEdge } from '../../cluster/first-start.ts'
import { checkedFirstAssignment } from '../../cluster/join-or-create.ts'
import type { VolumeOptions } from '../../feature/data/volumes/index.ts'
import { removedReason } from '../../framework/command/no-node.ts'
import { CommandError, usageStatus } from '../../framework/command.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import type { NodeOptions } from '../../node/node-options.ts'

/**
 * Runs the checks of a start that depend on the data directory and the host, and throws their errors. Changes nothing.
 *
 * @param own `options` without the settings from the cluster
 */
export async function plannedStart(
  options: NodeOptions,
  own = options,
): Promise<{ mode: StartMode; assignment?: NodeAssignment }> {
  const mode = await plannedStartMode(options)
  await assertFitsRole(own)
  if (mode === 'creates' && options.join.replace)
    throw new CommandError(
      '--replace needs a join token, and without one this server would create a second cluster: add --join TOKEN, or use an executable from skein pack',
      usageStatus,
    )
  if (mode === 'creates') checkedFirstAssignment(options)
  if (mode !== 'resumes') return { mode }
  const assignment = await readAssignment(dataDirectoryAt(options.dataDirectory).assignment)
  if (assignment?.removed === 'gone') throw new CommandError(removedReason)
  if (assignment !== undefined) assertAgrees(options, assignment)
  return { mode, assignment }
}

/** Pass only the server's own settings: those that the cluster has for a whole site also reach its edge nodes. */
export async function assertFitsRole(options: NodeOptions & VolumeOptions): Promise<void> {
  const key = (options.replicaDirectory && 'replica-dir') || (options.storageNetwork && 'storage-network')
  if (!key || !(await startsAsEdge(options, dataDirectoryAt(options.dataDirectory)))) return
  throw new CommandError(
    `--${key} has no effect on an edge node, which holds no replicated volumes: remove that setting, or join this server as a full peer`,
    usageStatus,
  )
}
