import type { Logger } from '../../../mesh/logger/logger.ts'
import type { CoreOptions } from '../../cluster/component-options.ts'
import { isMember } from '../../cluster/first-start.ts'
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

/** Fails before a cluster is created if the disk has no room for the container runtime. */
export async function checkSpace({ options, directory }: Pick<Needs, 'options' | 'directory'>): Promise<Started> {
  if (options.worker.runtimeEndpoint === undefined && !isMember(directory)) assertPayloadFits(directory.payload)
  return {}
}

/**
 * Starts unpacking the embedded container runtime in the background. It starts after the cluster is created, because a
 * first start writes 100 MB, which would delay every write of the store.
 */
export async function startUnpacking({
  directory,
  signal,
  log,
}: Needs): Promise<Started<{ unpack(): Promise<Payload> }>> {
  const open = () => openPayloadInThread(directory.payload, log.child('payload'), signal)
  const first = open()
  // `start` tries again, and reports the error.
  first.catch(() => {})
  return { gives: { unpack: () => first.catch(open) } }
}

/** Waits for the unpacked container runtime, and for the libraries that the network needs. */
export async function start(node: {
  options: CoreOptions
  unpack(): Promise<Payload>
}): Promise<Started<{ payload: Payload | undefined }>> {
  return {
    gives: { payload: await opened(node) },
  }
}

async function opened({ options, unpack }: { options: CoreOptions; unpack(): Promise<Payload> }) {
  try {
    return await unpack()
  } catch (error) {
    // With an external runtime the payload is optional: the network uses its libraries if they are available.
    if (options.worker.runtimeEndpoint === undefined) throw error
    return undefined
  }
}
