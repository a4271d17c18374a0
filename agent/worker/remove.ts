import { existsSync, readdirSync, realpathSync, rmdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unmountBelow } from './host/mount.ts'
import { hostLogDirectory, PodLogs } from './log/pod-logs.ts'
import { cleanKubeletDirectory } from './plugin/kubelet-directory.ts'
import { findDatabaseDamage } from './repair/runtime-files.ts'
import { unlinkRuntimeSocket } from './runtime/add-ons.ts'
import { PodCgroups } from './runtime/cgroup.ts'
import type { RuntimeConnection } from './runtime/connection.ts'
import { runtimeMessage } from './runtime/connection.ts'
import { readHostCapabilities } from './runtime/host-capabilities.ts'
import { openRuntime, type RuntimeOptions } from './runtime/open-runtime.ts'
import { removeWithTask } from './runtime/orphaned-task.ts'
import { killRuntime } from './runtime/runtime-processes.ts'
import { runtimeSocketOf, stateDirectoryOf } from './runtime/state-directory.ts'
import { ShareMounts } from './volume/share-mounts.ts'

export interface RemoveWorkerOptions extends RuntimeOptions {
  dataDirectory: string
  stateDirectory?: string
  cgroupRoot?: string
  /** See WorkerOptions. */
  hostLogDirectory?: string
  /** Containers first get their stop signal and grace period. */
  isGraceful?: boolean
}

const maxGraceSeconds = 300
const parallelRemovals = 8
const removalTimeoutMs = 60_000

/**
 * Stops all pods of a stopped worker and the embedded runtime, and removes their processes, mounts, cgroups and state.
 * The data directory is kept. Safe to repeat after a failure.
 */
export async function removeWorker(options: RemoveWorkerOptions): Promise<void> {
  const { log, cgroupRoot = '' } = options
  const dataDirectory = resolve(options.dataDirectory)
  const stateDirectory = options.stateDirectory ?? stateDirectoryOf(dataDirectory)
  let facts = readHostCapabilities(dataDirectory)
  try {
    const runtime = await openRuntime(options, dataDirectory, stateDirectory, facts, {
      // With a lost database, containerd would delete the images that a later start can restore.
      async beforeLaunch() {
        const damage = findDatabaseDamage(join(dataDirectory, 'containerd'))
        if (damage !== undefined) throw new Error(damage)
      },
    })
    facts = runtime.facts
    try {
      await stopShareClients(runtime.connection, join(dataDirectory, 'kubelet'), options.isGraceful)
      if (options.isGraceful) await stopContainers(runtime.connection, () => true, true)
      await removeSandboxes(runtime.connection)
    } finally {
      await runtime.close(true)
    }
  } catch (error) {
    log.warn('the runtime could not remove its pods; their processes are killed', { error: runtimeMessage(error) })
  }
  killRuntime([dataDirectory, stateDirectory])
  const cgroups = new PodCgroups(facts, cgroupRoot, runtimeSocketOf(options, stateDirectory), log)
  const uids = cgroups.podUids().filter((uid) => !cgroups.isOthers(uid))
  for (const uid of uids) await cgroups.kill(uid)
  // Of what else is mounted in the data directory, such as a disk for volumes, nothing is ours.
  const mounting = [join(dataDirectory, 'pods'), join(dataDirectory, 'containerd', 'tmpmounts'), stateDirectory]
  unmountBelow(mounting.filter(existsSync).map((path) => realpathSync(path)))
  cleanKubeletDirectory(dataDirectory)
  for (const uid of uids) await cgroups.remove(uid)
  await cgroups.removeRoot()
  await new PodLogs(join(dataDirectory, 'logs'), options.hostLogDirectory ?? hostLogDirectory, log).takeBack()
  unlinkRuntimeSocket(stateDirectory)
  await removeState(stateDirectory)
}

/** They go first, because they need their file servers in order to stop. */
async function stopShareClients(connection: RuntimeConnection, kubelet: string, isGraceful?: boolean): Promise<void> {
  const shares = new ShareMounts(existsSync(kubelet) ? realpathSync(kubelet) : kubelet)
  const uids = [...new Set(shares.list().map(({ uid }) => uid))]
  if (uids.length === 0) return
  const stopped = stopContainers(connection, (uid) => uids.includes(uid), isGraceful).then(() => true)
  while (!(await Promise.race([stopped, Bun.sleep(1000)])))
    await Promise.all(uids.map((uid) => shares.abortIfSilent(uid)))
  await Promise.all(uids.map((uid) => shares.release(uid)))
}

/** A container that fails to stop is killed with its sandbox. */
async function stopContainers(
  { runtime }: RuntimeConnection,
  isMeant: (podUid: string) => boolean,
  isGraceful = false,
): Promise<void> {
  const all = await runtime.listContainers({}, { timeoutMs: removalTimeoutMs })
  const containers = all.containers.filter(({ labels }) => isMeant(labels['io.kubernetes.pod.uid'] ?? ''))
  await Promise.allSettled(
    containers.map(async ({ id: containerId, annotations }) => {
      const ownSeconds = Number(annotations['io.kubernetes.pod.terminationGracePeriod'] ?? 30)
      const seconds = isGraceful ? Math.min(ownSeconds, maxGraceSeconds) : 0
      await runtime.stopContainer(
        { containerId, timeout: BigInt(seconds) },
        { timeoutMs: seconds * 1000 + removalTimeoutMs },
      )
    }),
  )
}

/** The CRI's way, so that networks are torn down by the CNI plugins that made them. */
async function removeSandboxes(connection: RuntimeConnection): Promise<void> {
  const { runtime } = connection
  const { items } = await runtime.listPodSandbox({}, { timeoutMs: removalTimeoutMs })
  for (let first = 0; first < items.length; first += parallelRemovals) {
    await Promise.all(
      items.slice(first, first + parallelRemovals).map(async ({ id: podSandboxId }) => {
        await runtime.stopPodSandbox({ podSandboxId }, { timeoutMs: removalTimeoutMs })
        await removeWithTask(connection, () =>
          runtime.removePodSandbox({ podSandboxId }, { timeoutMs: removalTimeoutMs }),
        )
      }),
    )
  }
}

async function removeState(directory: string): Promise<void> {
  if (!existsSync(directory)) return
  const own = new OwnDirectory(directory)
  for (const name of readdirSync(own.path)) await own.remove(join(own.path, name))
  rmdirSync(own.path)
}
