import type { Container } from '../../../api/schema/generated/types/core-v1.ts'
import { allContainers } from '../model/state.ts'
import { callTimeoutMs, runtimeMessage } from '../runtime/connection.ts'
import { withRunningRuntime } from '../runtime/wait-for-runtime.ts'
import type { PodContext } from './context/pod-context.ts'
import { type HookRunner, runHook } from './lifecycle-hook.ts'

const postStartTimeoutMs = 10 * 60_000

/**
 * Starts a container's postStart hook in the background, and records its outcome in the pod's state. A restart of the
 * runtime loses a command's exit code, so the command is repeated. Kubernetes delivers hooks at least once.
 */
export function runPostStart(
  context: PodContext,
  container: Container,
  containerId: string,
  podIP: string | undefined,
): void {
  const handler = container.lifecycle?.postStart
  if (!handler) return
  const { memory, pod } = context
  memory.postStart.set(containerId, 'running')
  const place = { containerId, podIP, timeoutMs: postStartTimeoutMs }
  const runner = hookRunner(context)
  const execSync: HookRunner['execSync'] = (...call) =>
    withRunningRuntime(context.parts, () => runner.execSync(...call), postStartTimeoutMs)
  void runHook({ ...runner, execSync }, pod, container, handler, place)
    .then(() => memory.postStart.set(containerId, 'done'))
    .catch((error: unknown) => {
      const message = runtimeMessage(error)
      // Stopping a container also kills its hook.
      if (!memory.stops.has(containerId))
        context.event('Warning', 'FailedPostStartHook', `PostStartHook failed: ${message}`, container.name)
      memory.postStart.set(containerId, { failed: message })
    })
    .finally(() => context.wake())
}

/** Runs a container's preStop hook within the grace period. A failure is reported only by an event. */
export async function runPreStop(
  context: PodContext,
  containerId: string,
  name: string,
  graceSeconds: number,
): Promise<void> {
  const { pod, runtime } = context
  const container = allContainers(pod).find((candidate) => candidate.name === name)
  const handler = container?.lifecycle?.preStop
  if (!container || !handler || graceSeconds === 0) return
  try {
    const place = { containerId, podIP: runtime.sandboxes[0]?.ips[0], timeoutMs: graceSeconds * 1000 }
    await runHook(hookRunner(context), pod, container, handler, place)
  } catch (error) {
    context.event('Warning', 'FailedPreStopHook', `PreStopHook failed: ${runtimeMessage(error)}`, name)
  }
}

function hookRunner(context: PodContext): HookRunner {
  const { runtime } = context.parts.connection
  return {
    async execSync(containerId: string, cmd: string[], timeoutMs: number) {
      const timeout = BigInt(Math.ceil(timeoutMs / 1000))
      const answer = await runtime.execSync(
        { containerId, cmd, timeout },
        { timeoutMs: callTimeoutMs(timeoutMs + 15_000) },
      )
      return {
        exitCode: answer.exitCode,
        output: Buffer.concat([answer.stdout, answer.stderr]).toString('utf8', 0, 1024),
      }
    },
    sleep: (ms: number) => Bun.sleep(ms),
  }
}
