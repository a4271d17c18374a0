/**
 * At its start, containerd 2.3 deletes each task that has exited while it was down, without reading its exit status. The CRI then
 * reports the code 255, and a finished Job runs again. So the agent asks the shims itself, and stores their responses.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { readText } from '../host/kernel-files.ts'
import type { ContainerState } from '../model/state.ts'
import { type ShimEndpoint, type TaskExit, waitForTask } from './shim-client.ts'

/** Beside containerd's socket, so the files outlive the agent, and need no space on the disk. */
const folderOf = (socketPath: string): string => join(dirname(socketPath), 'missed-exits')
const namesIn = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : [])

export interface RuntimePaths {
  socket: string
  /** containerd's directories. */
  root: string
  state: string
}

/** Records each task that has exited, or exits before the result is disposed of. Call it before containerd starts. */
export function recordExits({ socket, root, state }: RuntimePaths, log: Logger): Disposable {
  const folder = folderOf(socket)
  for (const id of namesIn(folder))
    if (!existsSync(join(root, 'io.containerd.grpc.v1.cri/containers', id))) rmSync(join(folder, id))
  const bundles = join(state, 'io.containerd.runtime.v2.task/k8s.io')
  const ending = new AbortController()
  const record = async (id: string): Promise<void> => {
    const shim: ShimEndpoint = JSON.parse(readFileSync(join(bundles, id, 'bootstrap.json'), 'utf8'))
    const exit = await waitForTask(shim, id, ending.signal)
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    writeAtomicallySync(join(folder, id), JSON.stringify(exit), { sync: 'none' })
  }
  for (const id of namesIn(bundles)) {
    // Without a shim, the exit status is really unknown.
    record(id).catch(({ message }: Error) => {
      if (!ending.signal.aborted) log.debug('a shim has reported no exit status', { id, error: message })
    })
  }
  return { [Symbol.dispose]: () => ending.abort() }
}

/** Replaces the exit status that containerd did not know. */
export function withRecordedExit(socketPath: string, container: ContainerState): ContainerState {
  const isUnknown = container.state === 'exited' && container.reason === 'Unknown'
  const text = isUnknown ? readText(join(folderOf(socketPath), container.id)) : ''
  if (text === '') return container
  const exit: TaskExit = JSON.parse(text)
  return { ...container, ...exit, reason: exit.exitCode === 0 ? 'Completed' : 'Error' }
}
