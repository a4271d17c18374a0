/** Decides the Node's Ready condition. */
import type { Readiness } from './node/node-object.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { PodWorker } from './pod/pod-worker.ts'
import { lastingSandboxError } from './pod/start-failure.ts'
import { SandboxProbe } from './repair/sandbox-probe.ts'
import { runtimeMessage } from './runtime/connection.ts'
import type { OpenRuntime } from './runtime/open-runtime.ts'

export function readinessCheck(
  parts: WorkerContext,
  runtime: OpenRuntime,
): (pods: readonly PodWorker[]) => Promise<Readiness> {
  const { clock } = parts
  const probe = new SandboxProbe(parts.connection, parts.cgroups, clock)
  return async (pods) => {
    if (parts.isShuttingDown) return { ready: false, message: 'node is shutting down' }
    const sinceMs = parts.runtimeFailure?.sinceMs ?? clock.monotonicMs()
    let state = await runtimeReadiness(runtime)
    if (state.ready) probe.update(lastingSandboxError(pods) !== undefined)
    if (state.ready && probe.error !== undefined)
      state = { ready: false, message: `container runtime cannot create a sandbox: ${probe.error}` }
    parts.runtimeFailure = state.ready ? undefined : { message: state.message, sinceMs, seenMs: clock.monotonicMs() }
    return parts.isLeaving ? { ...state, isLeaving: true } : state
  }
}

async function runtimeReadiness({ connection: { runtime }, containerd }: OpenRuntime): Promise<Readiness> {
  try {
    const { status } = await runtime.status({}, { timeoutMs: 10_000 })
    // Other conditions are informational, such as containerd's deprecation warnings.
    const required = ['RuntimeReady', 'NetworkReady']
    const failed =
      status?.conditions.filter((condition) => !condition.status && required.includes(condition.type)) ?? []
    if (failed.length === 0) return { ready: true }
    const texts = failed.map(({ type, reason, message }) => `${type}=false reason:${reason} message:${message}`)
    return { ready: false, message: `container runtime is not ready: ${texts.join(', ')}` }
  } catch (error) {
    return {
      ready: false,
      message: `container runtime is not responding: ${containerd?.launchError ?? runtimeMessage(error)}`,
    }
  }
}
