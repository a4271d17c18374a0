import type { AttachOptions, PodStreams } from '../../../api/server/pod/pod-streams.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Tunnel, Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { copyToTunnel, joinToTunnel } from './byte-stream.ts'
import { encodeJson, FrameReader, kinds } from './frame.ts'
import { type PodStreamRequest, parseRequest, podStreamPurpose, refusalOf } from './request.ts'
import { serveCommand } from './served-command.ts'

/** Serves logs, exec, attach and port-forward of this node's pods to other nodes. */
export function servePodStreams(tunnels: Tunnels, local: PodStreams, log: Logger): void {
  tunnels.accept(podStreamPurpose, (tunnel, _request, peer) => {
    tunnel.on('error', (error: Error) => log.debug('a pod stream was interrupted', { peer, reason: error.message }))
    void serve(tunnel, local)
  })
}

async function serve(tunnel: Tunnel, local: PodStreams): Promise<void> {
  try {
    const reader = new FrameReader(tunnel)
    const frame = await reader.next()
    if (frame?.kind !== kinds.request) throw new Error('the request is missing')
    let run: (() => Promise<void>) | undefined
    try {
      run = await begin(parseRequest(frame.content), local, tunnel, reader)
    } catch (error) {
      tunnel.end(encodeJson(kinds.refusal, refusalOf(error)))
    }
    await run?.()
  } catch (error) {
    tunnel.destroy(error as Error)
  }
}

/** Throws when the request is refused, before anything was started. */
async function begin(request: PodStreamRequest, local: PodStreams, tunnel: Tunnel, reader: FrameReader) {
  const { pod } = request
  // It does not fail on a closed tunnel, so the copy always gets the stream, and releases it.
  const answer = () => tunnel.destroying || tunnel.write(encodeJson(kinds.answer, {}))
  const source = await readOnly(request, local)
  if (source) {
    return async () => {
      answer()
      await copyToTunnel(source, tunnel)
      // The tunnel closes when both ends were read.
      await reader.chunk()
    }
  }
  if (request.verb === 'portForward') {
    const bytes = await local.portForward(pod, request.port, request.byAddress)
    return () => {
      answer()
      return joinToTunnel(bytes, tunnel, reader)
    }
  }
  const session = await (request.verb === 'exec'
    ? local.exec(pod, request.options)
    : local.attach(pod, request.options as AttachOptions))
  return () => serveCommand(session, tunnel, reader)
}

/** The response of a request that has only output. Undefined for other requests. */
async function readOnly(request: PodStreamRequest, local: PodStreams): Promise<ReadableStream<Uint8Array> | undefined> {
  const { pod } = request
  if (request.verb === 'logs') return await local.logs(pod, request.options)
  if (request.verb === 'nodePage' || request.verb === 'nodeMetrics')
    return await local.nodePage(pod.nodeName, request.options.path)
  if (request.verb === 'nodeFile') return await local.nodeFile!(pod.nodeName, request.options.path)
  return undefined
}
