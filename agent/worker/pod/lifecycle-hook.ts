import type { Container, LifecycleHandler, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { checkedAction } from '../probe/host-check.ts'
import { HttpGetError, httpGet } from '../probe/http-get.ts'

/** The side effects that hooks and probes need: running a command in a container, and sleeping. */
export interface HookRunner {
  execSync(containerId: string, command: string[], timeoutMs: number): Promise<{ exitCode: number; output: string }>
  sleep(ms: number): Promise<void>
}

/** Runs a postStart or preStop handler; rejects when it fails. */
export async function runHook(
  runner: HookRunner,
  pod: Pod,
  container: Container,
  handler: LifecycleHandler,
  place: { containerId: string; podIP: string | undefined; timeoutMs: number },
): Promise<void> {
  const { exec, httpGet: action, sleep } = handler
  if (exec) {
    const { exitCode, output } = await runner.execSync(place.containerId, exec.command ?? [], place.timeoutMs)
    if (exitCode !== 0)
      throw new Error(`command '${(exec.command ?? []).join(' ')}' exited with ${exitCode}: ${output}`)
  } else if (sleep) {
    await runner.sleep(Math.min(sleep.seconds * 1000, place.timeoutMs))
  } else if (action) {
    const podIP = place.podIP ?? ''
    if (!action.host && !podIP) throw new Error(`pod ${pod.metadata!.name} has no address`)
    const asking = { podIP, purpose: 'lifecycle', timeoutMs: place.timeoutMs } as const
    const checked = await checkedAction(pod, action, container)
    try {
      // Any HTTP response counts as success.
      await httpGet(checked, container, asking)
    } catch (error) {
      if (!(error instanceof HttpGetError && error.isPlain)) throw error
      const httpHeaders = checked.httpHeaders?.filter(({ name }) => name.toLowerCase() !== 'authorization')
      await httpGet({ ...checked, scheme: 'HTTP', httpHeaders }, container, asking)
    }
  }
}
