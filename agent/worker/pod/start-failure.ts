/** Tells a node that can start no pod from a pod that cannot start. */
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../framework/warning.ts'
import { podCpuAndMemory } from '../model/resources.ts'
import { podsCannotStart } from '../runtime/warnings.ts'
import type { WorkerContext } from './context/worker-context.ts'

/** A restart of the container runtime takes less time. */
const runtimeFailsAfterMs = 20_000
const sandboxFailsAfterMs = 30_000
/** The sandbox starts within the pod's memory limit. A common mistake is `128m`, which is less than one byte. */
const minMemoryBytes = 16 * 2 ** 20

interface Attempt {
  pod: Pod
  memory: { sandboxFailure?: { message: string; delayMs: number; isOfRuntime?: boolean } }
}

/** These settings can make the sandbox of one pod fail on a healthy node. */
function hasSpecialSandbox({ metadata, spec }: Pod): boolean {
  return Boolean(
    (podCpuAndMemory({ spec }).memoryLimitBytes || Infinity) < minMemoryBytes ||
      spec?.securityContext?.seLinuxOptions ||
      spec?.runtimeClassName ||
      spec?.hostUsers === false ||
      spec?.setHostnameAsFQDN ||
      spec?.securityContext?.sysctls?.length ||
      spec?.securityContext?.seccompProfile?.localhostProfile ||
      Object.keys(metadata?.annotations ?? {}).some((key) => /cni|bandwidth/.test(key)),
  )
}

/** The delay between attempts doubles, so it is about as long as the failure has lasted. */
export function lastingSandboxError(attempts: readonly Attempt[]): string | undefined {
  return attempts.find(
    ({ pod, memory: { sandboxFailure: failure } }) =>
      failure?.isOfRuntime &&
      failure.delayMs >= sandboxFailsAfterMs &&
      pod.status?.phase !== 'Failed' &&
      !hasSpecialSandbox(pod),
  )?.memory.sandboxFailure?.message
}

/** @param silentMs how long containerd has hung. It is restarted before a second Node status could confirm that. */
export function startWarnings(
  { runtimeFailure }: Pick<WorkerContext, 'runtimeFailure'>,
  attempts: readonly Attempt[],
  silentMs = 0,
): Warning[] {
  if (silentMs >= runtimeFailsAfterMs)
    return [podsCannotStart(runtimeFailure?.message ?? 'container runtime is not responding')]
  const isDown = runtimeFailure && runtimeFailure.seenMs - runtimeFailure.sinceMs >= runtimeFailsAfterMs
  const error = isDown ? runtimeFailure.message : lastingSandboxError(attempts)
  return error === undefined ? [] : [podsCannotStart(error)]
}
