import { existsSync } from 'node:fs'
import { ApiError } from '../../../api/object/api-error.ts'
import type { PodRef, PodStreams } from '../../../api/server/pod/pod-streams.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { readLog } from '../log/log-reader.ts'
import { allContainers, type ContainerState } from '../model/state.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { isNotFound, type RuntimeConnection } from '../runtime/connection.ts'
import { ContainerState as CriContainerState } from '../runtime/generated/cri/api_pb.ts'
import { readPodState } from '../runtime/pod-state.ts'
import { attachToContainer } from './attach.ts'
import { execInContainer } from './exec.ts'
import type { ExecRecords } from './exec-records.ts'
import { connectTo, forwardPort } from './port-forward.ts'

/** How long after the grace period of a stopped container an attached client may still read. */
const lastOutputMs = 5000

const badRequest = (message: string) => new ApiError(400, 'BadRequest', message)

/** Logs, exec, attach and port-forward for the pods of this node. */
export function localPodStreams(
  connection: RuntimeConnection,
  podWorkers: PodWorkers,
  options: { execs: ExecRecords; clock: Clock },
): Omit<PodStreams, 'nodePage'> {
  const actorOf = (pod: PodRef): PodWorker => {
    const podWorker = podWorkers.get(pod.uid)
    if (!podWorker) throw new ApiError(404, 'NotFound', `pods "${pod.name}" not found on node ${pod.nodeName}`)
    return podWorker
  }
  const instances = async (pod: PodRef, name: string): Promise<ContainerState[]> => {
    const podWorker = actorOf(pod)
    if (!allContainers(podWorker.pod).some((container) => container.name === name)) {
      throw badRequest(`container ${name} is not valid for pod ${pod.name}`)
    }
    const { containers } = await readPodState(connection, podWorker.uid)
    return containers.filter((container) => container.name === name).sort((a, b) => b.attempt - a.attempt)
  }
  const running = async (pod: PodRef, name: string): Promise<ContainerState> => {
    const [newest] = await instances(pod, name)
    if (newest?.state !== 'running') throw badRequest(`container ${name} in pod ${pod.name} is not running`)
    return newest
  }
  return {
    async logs(pod, { container: name, previous, follow, ...options_ }) {
      const all = await instances(pod, name)
      const begun = all.filter(({ state }) => state !== 'created')
      const chosen = previous ? begun.find(({ state }, index) => index > 0 || state === 'exited') : begun[0]
      if (!chosen) {
        if (previous)
          throw badRequest(
            `previous terminated container ${JSON.stringify(name)} in pod ${JSON.stringify(pod.name)} not found`,
          )
        throw badRequest(
          `container ${JSON.stringify(name)} in pod ${JSON.stringify(pod.name)} is waiting to start: ${waitingReason(actorOf(pod), name)}`,
        )
      }
      if (!existsSync(chosen.logPath)) throw new ApiError(404, 'NotFound', `the log of container ${name} is gone`)
      const { sinceSeconds, sinceTime, ...reading } = options_
      // A mirror that is made anew does not end it.
      const { uid } = actorOf(pod)
      return readLog({
        ...reading,
        file: chosen.logPath,
        follow: follow && !previous,
        sinceMs: sinceOf(options.clock.nowMs(), sinceSeconds, sinceTime),
        async isRunning() {
          const known = podWorkers.get(uid)?.runtime.containers.find(({ id }) => id === chosen.id)
          // The pod worker may not have seen the container's start yet.
          if (!known || known.state === 'created') return !(await hasEnded(connection, chosen.id))
          return known.state !== 'exited'
        },
      })
    },
    async exec(pod, execOptions) {
      const { id } = await running(pod, execOptions.container)
      return execInContainer(connection, options.execs, id, execOptions)
    },
    async attach(pod, attachOptions) {
      const { id } = await running(pod, attachOptions.container)
      const podWorker = actorOf(pod)
      const container = allContainers(podWorker.pod).find(({ name }) => name === attachOptions.container)
      const session = await attachToContainer(connection, id, attachOptions, container?.stdinOnce ?? false)
      // containerd reports an exit only after the output was read, so a stalled client would block the container's stop.
      const check = setInterval(() => {
        const kill = podWorker.memory.kills.get(id)
        if (kill && options.clock.nowMs() > kill.deadlineMs + lastOutputMs) session.close()
      }, lastOutputMs / 5)
      const endCheck = () => clearInterval(check)
      session.exit.then(endCheck, endCheck)
      return session
    },
    async portForward(pod, port, byAddress) {
      const podWorker = actorOf(pod)
      const [sandbox] = (await readPodState(connection, podWorker.uid)).sandboxes
      if (!sandbox?.ready)
        throw badRequest(
          `unable to forward port because pod is not running. Current status=${podWorker.pod.status?.phase}`,
        )
      const { spec, status } = podWorker.pod
      const [own] = sandbox.ips
      if (byAddress) return connectTo(spec!.hostNetwork ? status?.podIP : own, port)
      return forwardPort(connection, sandbox.id, own, port)
    },
  }
}

/** True only if the runtime confirms that the container has exited or was removed. */
function hasEnded({ runtime }: RuntimeConnection, containerId: string): Promise<boolean> {
  return runtime
    .containerStatus({ containerId }, { timeoutMs: 15_000 })
    .then(({ status }) => status?.state === CriContainerState.CONTAINER_EXITED, isNotFound)
}

function sinceOf(nowMs: number, seconds: number | undefined, time: string | undefined): number | undefined {
  if (time === undefined) return seconds === undefined ? undefined : nowMs - seconds * 1000
  const ms = Date.parse(time)
  if (Number.isNaN(ms)) throw badRequest(`sinceTime: Invalid value: ${JSON.stringify(time)}: must be an RFC 3339 time`)
  return ms
}

function waitingReason(podWorker: PodWorker, name: string): string {
  const { containerStatuses = [], initContainerStatuses = [] } = podWorker.pod.status ?? {}
  const status = [...containerStatuses, ...initContainerStatuses].find((candidate) => candidate.name === name)
  return status?.state?.waiting?.reason ?? 'ContainerCreating'
}
