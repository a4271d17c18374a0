import { Code } from '@connectrpc/connect'
import type { Container, Pod, Probe } from '../../../api/schema/generated/types/core-v1.ts'
import { startLongTimer } from '../../../mesh/clock/long-timer.ts'
import { callTimeoutMs, isCode, type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { checkGrpcHealth } from './grpc.ts'
import { checkedAction, checkedHost } from './host-check.ts'
import { type HttpGetResponse, httpGet, portNumber } from './http-get.ts'
import type { ProbeOutcome } from './result.ts'

export interface ProbeTarget {
  pod: Pod
  container: Container
  containerId: string
  podIP: string
}

const maxBodyBytes = 10 << 10

/** Runs a probe once, for at most `timeoutMs`. Never rejects: whatever goes wrong is a failure. */
export async function runProbe(
  connection: RuntimeConnection,
  probe: Probe,
  target: ProbeTarget,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  const { pod, container, containerId, podIP } = target
  try {
    if (probe.exec) return await execProbe(connection, containerId, probe.exec.command ?? [], timeoutMs)
    if (probe.httpGet) {
      const asking = { podIP, purpose: 'probe', timeoutMs } as const
      const action = await checkedAction(pod, probe.httpGet, container)
      return httpOutcome(await httpGet(action, container, asking))
    }
    if (probe.tcpSocket) {
      const { host, port } = probe.tcpSocket
      const number = portNumber(container, port)
      return await tcpProbe(host ? await checkedHost(pod, host, number) : podIP, number, timeoutMs)
    }
    if (probe.grpc) return await checkGrpcHealth(podIP, probe.grpc.port, probe.grpc.service ?? '', timeoutMs)
    return { succeeded: false, message: 'missing probe handler' }
  } catch (error) {
    return { succeeded: false, message: runtimeMessage(error) }
  }
}

async function execProbe(
  { runtime }: RuntimeConnection,
  containerId: string,
  cmd: string[],
  timeoutMs: number,
): Promise<ProbeOutcome> {
  try {
    const timeout = BigInt(Math.ceil(timeoutMs / 1000))
    // The runtime ends the command by its own timeout; the call's is for a runtime that does not answer.
    const answer = await runtime.execSync(
      { containerId, cmd, timeout },
      { timeoutMs: callTimeoutMs(timeoutMs + 15_000) },
    )
    const output = Buffer.concat([answer.stdout, answer.stderr]).subarray(0, maxBodyBytes).toString('utf8')
    return { succeeded: answer.exitCode === 0, message: output }
  } catch (error) {
    if (isCode(error, Code.DeadlineExceeded)) {
      return { succeeded: false, message: `command timed out: "${cmd.join(' ')}" timed out after ${timeoutMs / 1000}s` }
    }
    throw error
  }
}

function httpOutcome({ status, isRedirect, body = '' }: HttpGetResponse): ProbeOutcome {
  if (isRedirect)
    return { succeeded: true, isWarning: true, message: `Probe terminated redirects, Response body: ${body}` }
  const succeeded = status >= 200 && status < 400
  return { succeeded, message: succeeded ? '' : `HTTP probe failed with statuscode: ${status}` }
}

async function tcpProbe(hostname: string, port: number, timeoutMs: number): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    const cancel = startLongTimer(timeoutMs, () => {
      resolve({ succeeded: false, message: `dial tcp ${hostname}:${port}: i/o timeout` })
    })
    const done = (outcome: ProbeOutcome) => {
      cancel()
      resolve(outcome)
    }
    Bun.connect({
      hostname,
      port,
      socket: {
        open(socket) {
          socket.end()
          done({ succeeded: true, message: '' })
        },
        data() {},
        error(_, error) {
          done({ succeeded: false, message: `dial tcp ${hostname}:${port}: ${error.message}` })
        },
      },
    }).catch((error: unknown) => {
      const reason = error instanceof Error ? error.message : String(error)
      done({ succeeded: false, message: `dial tcp ${hostname}:${port}: connect: ${reason}` })
    })
  })
}
