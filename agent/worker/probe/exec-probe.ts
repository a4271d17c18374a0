import { Code } from '@connectrpc/connect'
import { startLongTimer } from '../../../mesh/clock/long-timer.ts'
import {
  callTimeoutMs,
  containerdHeaders,
  isCode,
  isUnavailable,
  type RuntimeConnection,
  runtimeMessage,
} from '../runtime/connection.ts'
import { Status } from '../runtime/generated/github.com/containerd/containerd/api/types/task/task_pb.ts'
import type { ProbeOutcome } from './result.ts'

const maxOutputBytes = 10 << 10
/** The runtime enforces the command's timeout. The call may take this much longer. */
const callMarginMs = 15_000
const checkTimeoutMs = 5000

/**
 * Only an exit code or the command's timeout says something about the container.
 *
 * A hung command and a hung runtime can end in the same error, because containerd responds late if the command's
 * children keep its output open. A timeout therefore counts only if the runtime was responsive when it expired.
 */
export async function execProbe(
  connection: RuntimeConnection,
  containerId: string,
  cmd: string[],
  timeoutMs: number,
): Promise<ProbeOutcome> {
  let wasResponsive: Promise<boolean> | undefined
  const check = (): Promise<boolean> => (wasResponsive ??= confirmsRunning(connection, containerId))
  const cancelCheck = startLongTimer(timeoutMs, check)
  try {
    const { stdout, stderr, exitCode } = await connection.runtime.execSync(
      { containerId, cmd, timeout: BigInt(Math.ceil(timeoutMs / 1000)) },
      { timeoutMs: callTimeoutMs(timeoutMs + callMarginMs) },
    )
    const message = Buffer.concat([stdout, stderr]).toString('utf8', 0, maxOutputBytes)
    return { result: exitCode === 0 ? 'success' : 'failure', message }
  } catch (error) {
    if (!isCode(error, Code.DeadlineExceeded)) {
      // Without the random ID of each exec, repeated errors share one event.
      const message = runtimeMessage(error).replaceAll(/ "[0-9a-f]{64}"/g, '')
      return { result: 'unknown', isRuntimeDown: isUnavailable(error), message }
    }
    // The container's shim can stall while the runtime is healthy, so no other warning covers this.
    if (!(await check())) return { result: 'unknown', message: 'the container runtime did not respond' }
    return { result: 'failure', message: `command timed out: "${cmd.join(' ')}" timed out after ${timeoutMs / 1000}s` }
  } finally {
    cancelCheck()
  }
}

/** The request passes through containerd to the container's shim, as an exec does. */
function confirmsRunning({ tasks }: RuntimeConnection, containerId: string): Promise<boolean> {
  return tasks.get({ containerId }, { headers: containerdHeaders, timeoutMs: checkTimeoutMs }).then(
    ({ process }) => process?.status === Status.RUNNING,
    // Another runtime than containerd lacks this service, but it has responded.
    (error: unknown) => isCode(error, Code.Unimplemented),
  )
}
