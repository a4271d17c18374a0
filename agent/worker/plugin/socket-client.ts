import type { DescService } from '@bufbuild/protobuf'
import { type Client, createClient } from '@connectrpc/connect'
import { createGrpcTransport } from '@connectrpc/connect-node'
import { SocketSession } from '../runtime/socket-session.ts'

export interface SocketClient<T extends DescService> {
  readonly client: Client<T>
  /** Calls that are under way fail, and so does every later one. */
  close(): void
}

/** As gRPC's own bound. */
const readMaxBytes = 4 << 20

/** A plugin's gRPC service. Does not connect yet: the first call does, and every call after a lost connection does again. */
export function socketClient<T extends DescService>(service: T, socketPath: string): SocketClient<T> {
  const sessionManager = new SocketSession(socketPath)
  const transport = createGrpcTransport({ baseUrl: sessionManager.authority, sessionManager, readMaxBytes })
  return { client: createClient(service, transport), close: () => sessionManager.close() }
}
