import { join } from 'node:path'
import { createPrivateDirectory } from '../../mesh/identity/private-file.ts'
import type { Role } from '../../mesh/link/links.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { readAssignment } from '../cluster/assignment/node-assignment.ts'
import { startsAsEdge } from '../cluster/first-start.ts'
import { type DataDirectory, dataDirectoryAt } from '../framework/data-directory.ts'
import { noteFullDisk } from '../framework/disk-space.ts'
import { RunningFeatures } from '../framework/lifecycle/running-features.ts'
import { quarantine } from '../framework/object-work/quarantine.ts'
import { assertNoneRuns } from '../framework/status.ts'
import type { FirstSecrets } from './components/first-secrets.ts'
import { followLoad, holdCompilers } from './engine-policy.ts'
import {
  controlPlaneFeatures,
  type NodeCalls,
  type NodeContext,
  nodeFeatures,
  removedNodeFeatures,
} from './features.ts'
import type { NodeOptions } from './node-options.ts'
import { holdsAfter, trackCrashes } from './repair/crash-loop.ts'
import { nameInUse, rememberName } from './storage/data-directory-path.ts'
import { DiskReserve } from './storage/disk-reserve.ts'

/** A running node. */
export interface Node {
  firstSecrets?: FirstSecrets
  /** Stops the features in reverse start order. Pods and their network keep running. */
  stop(): Promise<void>
}

/** Resolves when every feature has started or failed. Rejects when an essential one cannot start, or with the signal's reason. */
export async function startNode(options: NodeOptions, log: Logger, calls: NodeCalls): Promise<Node> {
  const { signal } = calls
  holdCompilers()
  const directory = await openDirectory(options.dataDirectory, log)
  const role: Role = (await startsAsEdge(options, directory)) ? 'edge' : 'peer'
  // The component `identity` repairs or reports a damaged file.
  const assignment = await readAssignment(directory.assignment).catch(() => undefined)
  const ofMember = options.disablesWorker ? controlPlaneFeatures : nodeFeatures
  const list = assignment?.notice === undefined ? ofMember : (removedNodeFeatures as typeof ofMember)
  const holds = holdsAfter(trackCrashes(join(directory.run, 'crashes.json')), list.entries)
  const running = new RunningFeatures({ role, signal, log })
  const aborted = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason))
  })
  quarantine.open(directory.run, log)
  const stop = () => running.stop().finally(() => quarantine.close())
  try {
    const context: NodeContext = { ...calls, options, directory, log, role, running, features: nodeFeatures.features }
    const { firstSecrets } = await Promise.race([running.start(list, context, holds), aborted])
    const stopSampling = followLoad()
    return { firstSecrets, stop: () => stop().finally(stopSampling) }
  } catch (error) {
    await noteFullDisk(error, directory.root)
    await stop()
    throw error
  }
}

/** Creates the node's directories. Rejects if another node is running in them. */
async function openDirectory(asked: string, log: Logger): Promise<DataDirectory> {
  const directory = dataDirectoryAt(nameInUse(asked))
  for (const path of [
    directory.root,
    directory.run,
    directory.worker,
    directory.network,
    directory.audit,
    directory.images,
  ]) {
    await createPrivateDirectory(path)
  }
  await assertNoneRuns(directory.statusSocket)
  for (const reserve of await DiskReserve.of(directory, log)) await reserve.releaseForStart()
  await rememberName(directory)
  return directory
}
