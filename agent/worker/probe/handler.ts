import { closeSync, openSync } from 'node:fs'
import type { Container, Pod, Probe } from '../../../api/schema/generated/types/core-v1.ts'
import { startLongTimer } from '../../../mesh/clock/long-timer.ts'
import { type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { execProbe } from './exec-probe.ts'
import { checkGrpcHealth } from './grpc.ts'
import { checkedAction, checkedHost } from './host-check.ts'
import { HttpGetError, type HttpGetResponse, httpGet, portNumber } from './http-get.ts'
import type { ProbeOutcome } from './result.ts'

export interface ProbeTarget {
  pod: Pod
  container: Container
  containerId: string
  podIP: string
}

/** Runs a probe once. Never rejects: an error that is not the container's response gives the result `unknown`. */
export async function runProbe(
  connection: RuntimeConnection,
  probe: Probe,
  target: ProbeTarget,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  if (probe.exec) return execProbe(connection, target.containerId, probe.exec.command ?? [], timeoutMs)
  try {
    const outcome = await networkProbe(probe, target, timeoutMs)
    // This throws if the agent has no descriptor left for a socket, which is not the container's failure.
    if (outcome.result === 'failure') closeSync(openSync('/dev/null', 'r'))
    return outcome
  } catch (error) {
    return { result: 'unknown', message: runtimeMessage(error) }
  }
}

/** Rejects if no request can be made, for example because the container declares no port of that name. */
async function networkProbe(probe: Probe, target: ProbeTarget, timeoutMs: number): Promise<ProbeOutcome> {
  const { pod, container, podIP } = target
  if (!podIP && !(probe.httpGet ?? probe.tcpSocket)?.host) throw new Error('the pod has no address')
  if (probe.httpGet) {
    const action = await checkedAction(pod, probe.httpGet, container)
    try {
      return httpOutcome(await httpGet(action, container, { podIP, purpose: 'probe', timeoutMs }))
    } catch (error) {
      if (!(error instanceof HttpGetError)) throw error
      return { result: 'failure', message: error.message }
    }
  }
  if (probe.tcpSocket) {
    const { host, port } = probe.tcpSocket
    const number = portNumber(container, port)
    return tcpProbe(host ? await checkedHost(pod, host, number) : podIP, number, timeoutMs)
  }
  if (probe.grpc) return checkGrpcHealth(podIP, probe.grpc.port, probe.grpc.service ?? '', timeoutMs)
  throw new Error('missing probe handler')
}

function httpOutcome({ status, isRedirect, body = '', bodyError }: HttpGetResponse): ProbeOutcome {
  if (status < 200 || status >= 400)
    return { result: 'failure', message: `HTTP probe failed with statuscode: ${status}` }
  // The kubelet discards this result too, so a liveness probe of a page that never ends restarts nothing.
  if (bodyError) return { result: 'unknown', message: `the response's body is incomplete: ${bodyError}` }
  if (isRedirect)
    return { result: 'success', isWarning: true, message: `Probe terminated redirects, Response body: ${body}` }
  return { result: 'success', message: '' }
}

async function tcpProbe(hostname: string, port: number, timeoutMs: number): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    const cancel = startLongTimer(timeoutMs, () => {
      resolve({ result: 'failure', message: `dial tcp ${hostname}:${port}: i/o timeout` })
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
          done({ result: 'success', message: '' })
        },
        data() {},
        error(_, error) {
          done({ result: 'failure', message: `dial tcp ${hostname}:${port}: ${error.message}` })
        },
      },
    }).catch((error: unknown) => {
      const reason = error instanceof Error ? error.message : String(error)
      done({ result: 'failure', message: `dial tcp ${hostname}:${port}: connect: ${reason}` })
    })
  })
}
