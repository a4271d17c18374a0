/** Stops everything that the embedded containerd has started, without its help. */
import { existsSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { listDirectory } from '../host/list-directory.ts'
import { unmount, unmountBelow } from '../host/mount.ts'
import type { PodCgroups } from '../runtime/cgroup.ts'
import { killRuntime } from '../runtime/runtime-processes.ts'

/** Each keeps a pod's address and route on the host for as long as it is mounted. */
function networkNamespacesOf(stateDirectory: string): Set<string> {
  const tasks = join(stateDirectory, 'containerd', 'io.containerd.runtime.v2.task', 'k8s.io')
  const specifications = listDirectory(tasks).map((id) => join(tasks, id, 'config.json'))
  const paths = specifications.filter(existsSync).flatMap((file) => {
    try {
      const namespaces: { type: string; path?: string }[] = JSON.parse(readFileSync(file, 'utf8')).linux.namespaces
      return namespaces.flatMap(({ type, path }) => (type === 'network' && path ? path : []))
    } catch {
      // containerd exited while it created this container.
      return []
    }
  })
  return new Set(paths.filter((path) => /^(?:\/var)?\/run\/netns\/cni-[0-9a-f-]+$/.test(path) && existsSync(path)))
}

/** Throws if a container survives, because a runtime that has forgotten it would start a second copy. Volumes stay mounted. */
export async function stopContainers(cgroups: PodCgroups, root: string, stateDirectory: string): Promise<void> {
  for (const uid of cgroups.podUids().filter((one) => !cgroups.isOthers(one))) {
    await cgroups.kill(uid)
    if (cgroups.hasProcesses(uid)) throw new Error(`the processes of the pod with the UID ${uid} cannot be stopped yet`)
  }
  killRuntime([stateDirectory])
  for (const path of networkNamespacesOf(stateDirectory)) {
    unmount(path)
    rmSync(path)
  }
  const states = listDirectory(stateDirectory)
    .filter((name) => name === 'containerd' || /^runc(?:-|$)/.test(name))
    .map((name) => join(stateDirectory, name))
  unmountBelow([...states, root].filter(existsSync).map((path) => realpathSync(path)))
  for (const path of states) await new OwnDirectory(stateDirectory).remove(path)
}
