import type { Logger } from '../../mesh/logger/logger.ts'
import { startThread } from '../../mesh/thread/thread.ts'
import { type Payload, PayloadError, payloadIn } from './payload.ts'
import type { ThreadResult } from './thread-result.ts'

/** Runs `openPayload` in a worker thread, so that the node's start continues. Rejects with the signal's reason. */
export function openPayloadInThread(directory: string, log: Logger, signal: AbortSignal): Promise<Payload> {
  const thread = startThread('agent/payload/open.worker.ts')
  const opened = new Promise<Payload>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason))
    thread.onerror = ({ message }) => reject(new Error(`the container runtime was not unpacked: ${message}`))
    thread.onmessage = ({ data }: MessageEvent<ThreadResult>) => {
      if (data.kind === 'log') log[data.level](data.message, data.fields)
      else if (data.kind === 'opened') resolve(payloadIn(directory, data.manifest, data.action))
      else reject(data.code === undefined ? new Error(data.message) : new PayloadError(data.code, data.message))
    }
  })
  thread.postMessage(directory)
  return opened.finally(() => thread.terminate())
}
