import { createHash, randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { containerdHeaders, type RuntimeConnection } from '../../runtime/connection.ts'
import { maxTasksOfShim, shimGroupAnnotation } from '../../runtime/containerd-configuration.ts'
import type { SandboxConfig } from '../../runtime/cri-types.ts'
import { Status } from '../../runtime/generated/github.com/containerd/containerd/api/types/task/task_pb.ts'

const createTimeoutMs = 240_000
const responseTimeoutMs = 2000
const maxStopDelayMs = 10_000
const localVolumeTypes = ['configMap', 'secret', 'projected', 'downwardAPI', 'emptyDir', 'image'] as const

interface Member {
  taskCount: number
  /** Absent while the sandbox is being created. */
  sandboxId?: string
  created: Promise<void>
}

interface Group {
  name: string
  namespace: string
  members: Set<Member>
  hasFailed?: boolean
}

/**
 * One blocked runc call can block a whole shim. Pods that may be frozen (by a fence or for a snapshot), or whose storage
 * may hang, therefore keep their own shims.
 */
function mayShareShim({ metadata, spec }: Pod): boolean {
  if (spec!.runtimeClassName) return false
  if (metadata!.ownerReferences?.some(({ kind }) => kind === 'StatefulSet' || kind === 'Job')) return false
  return (spec!.volumes ?? []).every((volume) => localVolumeTypes.some((type) => volume[type]))
}

/**
 * Lets the stateless pods of a namespace share shims, which saves about 4 MB for each pod. A group's name is never used
 * again, and a restarted agent starts new groups. So no pod joins a shim that is exiting or is of an earlier release.
 */
export class SharedShims {
  readonly #connection: RuntimeConnection
  readonly #groups = new Set<Group>()

  /** @param isEnabled false with an external runtime */
  constructor(
    connection: RuntimeConnection,
    readonly isEnabled: boolean,
  ) {
    this.#connection = connection
  }

  async createSandbox(pod: Pod, config: SandboxConfig, runtimeHandler: string | undefined): Promise<void> {
    const create = (shim: Record<string, string>) => {
      const request = { config: { ...config, annotations: { ...config.annotations, ...shim } }, runtimeHandler }
      return this.#connection.runtime.runPodSandbox(request, { timeoutMs: createTimeoutMs })
    }
    if (!this.isEnabled || !mayShareShim(pod)) return void (await create({}))
    const { containers, initContainers = [] } = pod.spec!
    const taskCount = 1 + containers.length + initContainers.filter(({ restartPolicy }) => restartPolicy).length
    const { promise: created, resolve } = Promise.withResolvers<void>()
    const member: Member = { taskCount, created }
    const group = await this.#join(pod.metadata!.namespace!, member)
    try {
      member.sandboxId = (await create({ [shimGroupAnnotation]: group.name })).podSandboxId
    } catch (error) {
      group.hasFailed = true
      this.#leave(group, member)
      throw error
    } finally {
      resolve()
    }
  }

  /** A shim exits with its last sandbox, even while it creates another. So the last one waits for those being created. */
  async beforeStop(sandboxId: string): Promise<void> {
    for (const group of this.#groups) {
      const member = group.members.values().find((one) => one.sandboxId === sandboxId)
      if (!member) continue
      this.#leave(group, member)
      const others = [...group.members]
      if (others.some((other) => other.sandboxId)) return
      await Promise.race([
        Promise.all(others.map(({ created }) => created)),
        sleep(maxStopDelayMs, undefined, { ref: false }),
      ])
      return
    }
  }

  async #join(namespace: string, member: Member): Promise<Group> {
    const hasRoom = ({ members }: Group): boolean =>
      [member, ...members].reduce((sum, { taskCount }) => sum + taskCount, 0) <= maxTasksOfShim
    for (;;) {
      const found = this.#groups.values().find((one) => one.namespace === namespace && !one.hasFailed && hasRoom(one))
      const group = found ?? { name: randomUUID(), namespace, members: new Set<Member>() }
      this.#groups.add(group)
      group.members.add(member)
      if (await this.#responds(group)) return group
      group.hasFailed = true
      this.#leave(group, member)
    }
  }

  async #responds({ members }: Group): Promise<boolean> {
    const containerId = [...members].findLast(({ sandboxId }) => sandboxId)?.sandboxId
    if (containerId === undefined) return true
    const call = { headers: containerdHeaders, timeoutMs: responseTimeoutMs }
    // Any error means that the pod gets a new shim.
    const task = await this.#connection.tasks.get({ containerId }, call).catch(() => undefined)
    return task?.process?.status === Status.RUNNING
  }

  #leave(group: Group, member: Member): void {
    group.members.delete(member)
    if (group.members.size > 0) return
    this.#groups.delete(group)
    // containerd 2.3.8 leaves a shared shim's socket behind. Its open connections are enough to stop the last sandbox.
    const hash = createHash('sha256').update(join(this.#connection.socketPath, 'k8s.io', group.name))
    rmSync(`/run/containerd/s/${hash.digest('hex')}`, { force: true })
  }
}
