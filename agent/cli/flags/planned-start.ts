import { type NodeAssignment, readAssignment } from '../../cluster/assignment/node-assignment.ts'
import { assertAgrees } from '../../cluster/assignment/requested-assignment.ts'
import { plannedStartMode, type StartMode } from '../../cluster/first-start.ts'
import { checkedFirstAssignment } from '../../cluster/join-or-create.ts'
import { removedReason } from '../../framework/command/no-node.ts'
import { CommandError } from '../../framework/command.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import type { NodeOptions } from '../../node/node-options.ts'

/** Runs the checks of a start that depend on the data directory and the host, and throws their errors. Changes nothing. */
export async function plannedStart(options: NodeOptions): Promise<{ mode: StartMode; assignment?: NodeAssignment }> {
  const mode = await plannedStartMode(options)
  if (mode === 'creates') checkedFirstAssignment(options)
  if (mode !== 'resumes') return { mode }
  const assignment = await readAssignment(dataDirectoryAt(options.dataDirectory).assignment)
  if (assignment?.removed === 'gone') throw new CommandError(removedReason)
  if (assignment !== undefined) assertAgrees(options, assignment)
  return { mode, assignment }
}
