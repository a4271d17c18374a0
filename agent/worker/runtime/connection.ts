import type { DescMessage, DescMethodUnary, MessageInitShape } from '@bufbuild/protobuf'
import { type CallOptions, type Client, Code, ConnectError, createClient, type Interceptor } from '@connectrpc/connect'
import { createGrpcTransport } from '@connectrpc/connect-node'
import { timedRuntimeCall } from '../metrics/kubelet-metrics.ts'
import { ImageService, RuntimeService } from './generated/cri/api_pb.ts'
import { Containers } from './generated/github.com/containerd/containerd/api/services/containers/v1/containers_pb.ts'
import { Content } from './generated/github.com/containerd/containerd/api/services/content/v1/content_pb.ts'
import { Leases } from './generated/github.com/containerd/containerd/api/services/leases/v1/leases_pb.ts'
import { Snapshots } from './generated/github.com/containerd/containerd/api/services/snapshots/v1/snapshots_pb.ts'
import { Tasks } from './generated/github.com/containerd/containerd/api/services/tasks/v1/tasks_pb.ts'
import { query } from './query.ts'
import { SocketSession } from './socket-session.ts'

/** The services of a container runtime behind its unix socket. */
export interface RuntimeConnection {
  readonly socketPath: string
  readonly runtime: Client<typeof RuntimeService>
  readonly images: Client<typeof ImageService>
  /** containerd's own services: only there when the runtime is containerd. Calls need `containerdHeaders`. */
  readonly tasks: Client<typeof Tasks>
  readonly containers: Client<typeof Containers>
  readonly content: Client<typeof Content>
  readonly leases: Client<typeof Leases>
  readonly snapshots: Client<typeof Snapshots>
  /** When the last call of a CRI method, such as `Status`, succeeded, by `performance.now()`. -Infinity if none has. */
  succeededMs(method: string): number
  close(): void
}

/** containerd keeps the CRI's containers in this namespace. */
export const containerdHeaders = { 'containerd-namespace': 'k8s.io' }

/** For `tasks.kill`. */
export const sigkill = 9

/** Does not connect yet: the first call does, and every call after a lost connection does again. */
export function connectRuntime(socketPath: string): RuntimeConnection {
  const sessionManager = new SocketSession(socketPath)
  const succeededMs = new Map<string, number>()
  const timed = async <T>(method: string, call: () => Promise<T>): Promise<T> => {
    const response = await timedRuntimeCall(method, call)
    succeededMs.set(method, performance.now())
    return response
  }
  const timeUnaryCriCalls: Interceptor = (next) => (request) =>
    request.stream || (request.service !== RuntimeService && request.service !== ImageService)
      ? next(request)
      : timed(request.method.name, () => next(request))
  const interceptors = [timeUnaryCriCalls]
  const transport = createGrpcTransport({ baseUrl: sessionManager.authority, sessionManager, interceptors })
  /** For the methods that are called periodically. Connect handles the calls that have other options than a timeout. */
  const polled =
    <I extends DescMessage, O extends DescMessage>(method: DescMethodUnary<I, O>) =>
    async (input: MessageInitShape<I>, { timeoutMs, signal, headers }: CallOptions = {}) =>
      timeoutMs && !signal && !headers
        ? timed(method.name, () => query(sessionManager, method, input, timeoutMs))
        : (await transport.unary(method, signal, timeoutMs, headers, input)).message
  return {
    socketPath,
    runtime: {
      ...createClient(RuntimeService, transport),
      status: polled(RuntimeService.method.status),
      listPodSandbox: polled(RuntimeService.method.listPodSandbox),
      listContainers: polled(RuntimeService.method.listContainers),
    },
    images: { ...createClient(ImageService, transport), listImages: polled(ImageService.method.listImages) },
    tasks: createClient(Tasks, transport),
    containers: createClient(Containers, transport),
    content: createClient(Content, transport),
    leases: createClient(Leases, transport),
    snapshots: createClient(Snapshots, transport),
    succeededMs: (method) => succeededMs.get(method) ?? Number.NEGATIVE_INFINITY,
    close: () => sessionManager.close(),
  }
}

/** Caps a timeout taken from an object: Connect fails at once on a timeout above 24.8 days. */
export const callTimeoutMs = (ms: number): number => Math.min(2 ** 31 - 1, ms)

export function isCode(error: unknown, code: Code): boolean {
  return error instanceof ConnectError && error.code === code
}

export function isNotFound(error: unknown): boolean {
  return isCode(error, Code.NotFound)
}

/** The runtime cannot be reached at the moment: the call may be made again. */
export function isUnavailable(error: unknown): boolean {
  return isCode(error, Code.Unavailable) || isCode(error, Code.Canceled) || isCode(error, Code.Aborted)
}

/** An error's text as people should see it: the runtime's own words without gRPC's prefix. */
export function runtimeMessage(error: unknown): string {
  if (error instanceof ConnectError)
    return error.rawMessage.trim() || `the container runtime failed without a message (${Code[error.code]})`
  return error instanceof Error ? error.message : String(error)
}
