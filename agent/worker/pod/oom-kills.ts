import { existsSync, readFileSync } from 'node:fs'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ContainerState } from '../model/state.ts'

const sigkillExitCode = 137

/** Includes the cgroups below, also removed ones. Always 0 with cgroup v1, which has no such counter. */
export function countOomKills(cgroup: string): number {
  const file = `/sys/fs/cgroup${cgroup}/memory.events`
  const rows = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return Number(rows.map((row) => row.split(' ')).find(([name]) => name === 'oom_kill')?.[1] ?? 0)
}

function isReportedAsOom({ status }: Pod, id: string): boolean {
  const all = [status?.initContainerStatuses, status?.containerStatuses, status?.ephemeralContainerStatuses].flat()
  return all
    .flatMap((one) => [one?.state?.terminated, one?.lastState?.terminated])
    .some((ended) => ended?.reason === 'OOMKilled' && ended.containerID?.endsWith(id))
}

/**
 * Finds the OOM kills that the runtime has missed. systemd may remove a container's cgroup before the runtime reads its
 * counter, and the reason is then `Error`. The pod's cgroup outlives the container, and counts the kill too.
 */
export class OomKills {
  readonly #countOf: (pod: Pod) => number
  #count: number | undefined
  #exited = new Set<string>()

  constructor(countOf: (pod: Pod) => number) {
    this.#countOf = countOf
  }

  /** Changes the `reason` of containers that have exited since the last call. */
  correct(pod: Pod, containers: readonly ContainerState[]): void {
    const exited = containers.filter(({ state }) => state === 'exited')
    const fresh = exited.filter(({ id }) => !this.#exited.has(id))
    this.#exited = new Set(exited.map(({ id }) => id))
    if (fresh.length === 0 && this.#count !== undefined) return
    const count = this.#countOf(pod)
    // After a restart of the agent, only the pod's status knows to whom the earlier kills belong.
    const isUnexplained = count > (this.#count ?? count) && fresh.every(({ reason }) => reason !== 'OOMKilled')
    this.#count = count
    for (const container of fresh) {
      if (container.exitCode !== sigkillExitCode || container.reason !== 'Error') continue
      if (isUnexplained || isReportedAsOom(pod, container.id)) container.reason = 'OOMKilled'
    }
  }
}
