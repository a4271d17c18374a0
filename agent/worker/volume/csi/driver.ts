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

/** Connects for this work alone: a driver's container may start anew, as another version, under one registration. */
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

/** The driver itself has said no, so it is not at work any more. A connection that broke has no status. */
export const isFinalError = (error: unknown): boolean =>
  error instanceof ConnectError && error.metadata.has('grpc-status') && !openEnded.includes(error.code)

/** In gRPC's words, which people search for. */
export const driverErrorMessage = (error: unknown): string =>
  error instanceof ConnectError
    ? `rpc error: code = ${Code[error.code]} desc = ${error.rawMessage}`
    : runtimeMessage(error)
