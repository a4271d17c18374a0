import { makePrivateDirectory } from '../../mesh/identity/private-file.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { notify } from '../feature/alerts/start.ts'
import { audit } from '../feature/audit/start.ts'
import { snapshots } from '../feature/backup/start.ts'
import { page } from '../feature/dashboard/start.ts'
import { diskHealth } from '../feature/disk-health/start.ts'
import { history, reversal } from '../feature/history/start.ts'
import { ingress } from '../feature/ingress/start.ts'
import { announcing } from '../feature/load-balancer/start.ts'
import { monitoring } from '../feature/monitoring/start.ts'
import { publishing } from '../feature/publish/start.ts'
import { certificates } from '../feature/site-certificates/start.ts'
import { type DataDirectory, dataDirectoryAt } from '../framework/data-directory.ts'
import { nameInUse, rememberName } from '../framework/data-directory-path.ts'
import { PartList } from '../framework/feature.ts'
import { assertNoneRuns, StatusBoard } from '../framework/status.ts'
import { adminSocket } from './components/admin-socket.ts'
import { api } from './components/api.ts'
import { bootstrap } from './components/bootstrap.ts'
import { control } from './components/control.ts'
import { diskReserve } from './components/disk-reserve.ts'
import { entry } from './components/entry.ts'
import { health } from './components/health.ts'
import { localApi } from './components/local-api.ts'
import { loopDelay } from './components/loop-delay.ts'
import { mesh } from './components/mesh.ts'
import { network } from './components/network.ts'
import { networkAddress } from './components/network-address.ts'
import { networkLinks } from './components/network-links.ts'
import { type News, news } from './components/news.ts'
import { payload, payloadRoom, unpacking } from './components/payload.ts'
import { podStreams } from './components/pod-streams.ts'
import { recovery } from './components/recovery.ts'
import { runtime } from './components/runtime.ts'
import { statusSocket } from './components/status-socket.ts'
import { store } from './components/store.ts'
import { upkeep } from './components/upkeep.ts'
import { DiskReserve } from './disk-reserve.ts'
import type { NodeOptions } from './node-options.ts'
import { RunningParts } from './running-parts.ts'

export interface NodeCalls {
  /** Aborted when the node shall stop, also while it starts. */
  signal: AbortSignal
  /** The node can go on no further, and should stop: why, and what to do. */
  ended(reason: string): void
}

/** What is there before the first part. */
export interface Beginning extends NodeCalls {
  options: NodeOptions
  directory: DataDirectory
  log: Logger
  /** What the parts that have started say of themselves. */
  parts: RunningParts
}

/** A node, in the order of its start. A new part is a file in `part/` and a line here. */
const nodeParts = PartList.of<Beginning>()
  .with(statusSocket)
  .with(payloadRoom)
  .with(entry)
  .with(upkeep)
  .with(diskHealth)
  .with(mesh)
  .with(podStreams)
  .with(audit)
  .with(networkLinks)
  .with(store)
  .with(health)
  .with(recovery)
  .with(adminSocket)
  .with(localApi)
  .with(notify)
  .with(history)
  .with(control)
  .with(bootstrap)
  .with(snapshots)
  .with(certificates)
  .with(unpacking)
  .with(networkAddress)
  .with(api)
  .with(page)
  .with(reversal)
  .with(payload)
  .with(diskReserve)
  .with(network)
  .with(announcing)
  .with(publishing)
  .with(loopDelay)
  .with(monitoring)
  .with(ingress)
  .with(runtime)
  .with(news)

/** A running node. */
export interface Node {
  news?: News
  /** Ends the agent in reverse order of its start; pods and their network stay up. */
  stop(): Promise<void>
}

/** Resolves when every part is ready. Rejects when one cannot start, or with the signal's reason. */
export async function startNode(options: NodeOptions, log: Logger, calls: NodeCalls): Promise<Node> {
  const parts = new RunningParts(new StatusBoard(log), calls.signal)
  const aborted = new Promise<never>((_, reject) => {
    calls.signal.addEventListener('abort', () => reject(calls.signal.reason))
  })
  try {
    const directory = await openDirectory(options.dataDirectory, log)
    const { news } = await Promise.race([parts.start(nodeParts, { ...calls, options, directory, log, parts }), aborted])
    return { news, stop: () => parts.stop() }
  } catch (error) {
    await parts.stop()
    throw error
  }
}

/** The node's own directories. Rejects when another node runs on them. */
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
    await makePrivateDirectory(path)
  }
  await assertNoneRuns(directory.statusSocket)
  for (const reserve of await DiskReserve.of(directory, log)) await reserve.releaseForStart()
  await rememberName(directory)
  return directory
}
