import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { rotatedFiles } from '../log/rotated-files.ts'
import type { ContainerState } from '../model/state.ts'
import { releaseSubPaths, terminationLog } from '../volume/mounts.ts'
import type { WorkerContext } from './context/worker-context.ts'

/** Removes the files of one container instance: its logs, its termination message and its subPath mounts. */
export async function removeContainerFiles(parts: WorkerContext, pod: Pod, container: ContainerState): Promise<void> {
  const { id, name, attempt, logPath } = container
  const directory = parts.volumes.directoryOf(pod.metadata!.uid!)
  releaseSubPaths(directory, name, attempt)
  parts.logs.hide(id)
  // The runtime creates the log directory when it starts a container, so a container that never started has none.
  const isLogged = parts.logs.has(logPath) && existsSync(dirname(logPath))
  const logs = isLogged ? [...(await rotatedFiles(logPath)), logPath] : []
  for (const file of logs) await parts.logs.retire(file)
  await rm(terminationLog(directory, name, attempt), { force: true })
}
