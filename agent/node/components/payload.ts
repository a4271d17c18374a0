import type { Logger } from '../../../mesh/logger/logger.ts'
import type { CoreOptions } from '../../cluster/component-options.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import { assertPayloadFits, type Payload } from '../../payload/payload.ts'
import { openPayloadInThread } from '../../payload/payload-thread.ts'

interface Needs {
  options: CoreOptions
  directory: DataDirectory
  signal: AbortSignal
  log: Logger
}

/** A disk that has no room for the container runtime is told before a cluster is made. */
export async function checkSpace({ options, directory }: Pick<Needs, 'options' | 'directory'>): Promise<Started> {
  if (options.worker.runtimeEndpoint === undefined) assertPayloadFits(directory.payload)
  return {}
}

/**
 * Begins to unpack the container runtime inside the executable, beside what does not need it. Not earlier than the cluster
 * is made: at a first start 100 MB are written, and every write of the store would wait for them.
 */
export async function startUnpacking({
  directory,
  signal,
  log,
}: Needs): Promise<Started<{ unpacked: Promise<Payload> }>> {
  const unpacked = openPayloadInThread(directory.payload, log.child('payload'), signal)
  // Whoever waits for it is told; a start that fails before has its own reason.
  unpacked.catch(() => {})
  return { gives: { unpacked } }
}

/** The container runtime, and the libraries that the network needs too. */
export async function start(node: {
  options: CoreOptions
  unpacked: Promise<Payload>
}): Promise<Started<{ payload: Payload | undefined }>> {
  return {
    gives: { payload: await opened(node) },
  }
}

async function opened({ options, unpacked }: { options: CoreOptions; unpacked: Promise<Payload> }) {
  try {
    return await unpacked
  } catch (error) {
    // Where another runtime is used its libraries still serve the network, when they can be had.
    if (options.worker.runtimeEndpoint === undefined) throw error
    return undefined
  }
}
