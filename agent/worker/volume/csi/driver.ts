import { type Client, Code, ConnectError } from '@connectrpc/connect'
import { socketClient } from '../../plugin/socket-client.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import { type Ability, Node } from '../../runtime/generated/plugin/csi_pb.ts'

/** Upstream's csiTimeout. */
export const csiCallOptions = { timeoutMs: 120_000 }

/** The node service of a storage driver. */
export interface Driver {
  node: Client<typeof Node>
  can(ability: Ability): boolean
}

/**
 * Opens a connection only for `work`, because a driver's container may restart with another version under the same
 * registration.
 */
export async function withDriver<T>(endpoint: string, work: (driver: Driver) => Promise<T>): Promise<T> {
  const { client: node, close } = socketClient(Node, endpoint)
  try {
    const { capabilities } = await node.nodeGetCapabilities({}, csiCallOptions)
    return await work({ node, can: (ability) => capabilities.some(({ rpc }) => rpc?.type === ability) })
  } finally {
    close()
  }
}

const openEnded = [Code.Canceled, Code.DeadlineExceeded, Code.Unavailable, Code.ResourceExhausted, Code.Aborted]

/**
 * Whether the driver itself rejected the call, so the operation is no longer in progress. A broken connection has no
 * status.
 */
export const isFinalError = (error: unknown): boolean =>
  error instanceof ConnectError && error.metadata.has('grpc-status') && !openEnded.includes(error.code)

/** Formats an error as gRPC does, because users search for that text. */
export const driverErrorMessage = (error: unknown): string =>
  error instanceof ConnectError
    ? `rpc error: code = ${Code[error.code]} desc = ${error.rawMessage}`
    : runtimeMessage(error)
