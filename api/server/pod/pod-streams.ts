/**
 * What the API server asks of the node that runs a pod: logs, exec, attach, port-forward. The worker implements it
 * for its own pods; `agent/node/node.ts` routes to the right node (over the mesh for pods of others).
 */
import { metricsContentType } from '../../resource/metrics.ts'

export interface PodRef {
  namespace: string
  name: string
  uid: string
  nodeName: string
}

export interface LogOptions {
  container: string
  follow: boolean
  previous: boolean
  timestamps: boolean
  tailLines?: number
  sinceSeconds?: number
  /** RFC 3339. */
  sinceTime?: string
  limitBytes?: number
}

export interface ExecOptions {
  container: string
  command: string[]
  stdin: boolean
  stdout: boolean
  stderr: boolean
  tty: boolean
}

export type AttachOptions = Omit<ExecOptions, 'command'>

/** One running exec or attach. Streams not asked for are absent. With a tty, stderr is merged into stdout. */
export interface ExecSession {
  stdin?: WritableStream<Uint8Array>
  stdout?: ReadableStream<Uint8Array>
  stderr?: ReadableStream<Uint8Array>
  resize(width: number, height: number): void
  /** Settles after the output streams have ended; rejects when the command could not be run at all. */
  exit: Promise<{ exitCode: number }>
  /** The client is gone: end the session (the process itself lives on when it was only attached to). */
  close(): void
}

/** Why a direction of a port-forward breaks when the program in the pod has reset the connection. */
export const resetByPod = 'the pod has reset the connection'

/** The error may have crossed a tunnel, which carries only its message. `resetByPod` is therefore wire format: do not reword it. */
export const isResetByPod = (error: unknown): boolean => (error instanceof Error ? error.message : error) === resetByPod

/** An end of `readable` or `writable` ends that direction only; aborting `writable` resets the connection. */
export interface ByteStream {
  readable: ReadableStream<Uint8Array>
  writable: WritableStream<Uint8Array>
}

/** The kubelet endpoints that a node serves, with their content types. */
export const kubeletEndpoints: Readonly<Record<string, string>> = {
  'stats/summary': 'application/json',
  runningpods: 'application/json',
  metrics: metricsContentType,
  'metrics/resource': metricsContentType,
  'metrics/cadvisor': metricsContentType,
  'metrics/probes': metricsContentType,
  // Programs of their own in Kubernetes.
  'metrics/apiserver': metricsContentType,
  'metrics/scheduler': metricsContentType,
  'metrics/controller-manager': metricsContentType,
  'metrics/proxy': metricsContentType,
}

/** The endpoint for a node's `UsageReport` as JSON. Only the cluster's API servers use it. */
export const usageEndpoint = 'skein/usage'

/** When it was measured: `endMs` is cluster time. */
export interface Window {
  endMs: number
  windowMs: number
}

export interface Usage {
  /** Processor time over the window, as a rate. */
  nanoCores: number
  /** The working set. */
  memoryBytes: number
}

export interface PodUsage extends Window {
  uid: string
  containers: (Usage & { name: string })[]
}

/** Who was not measured twice yet is not in it. */
export interface UsageReport {
  /** Until the node measures anew. */
  nextMs: number
  node?: Usage & Window
  pods: PodUsage[]
}

/** All of them throw ApiError (NotFound, BadRequest ...) before anything was started. */
export interface PodStreams {
  logs(pod: PodRef, options: LogOptions): Promise<ReadableStream<Uint8Array>>
  exec(pod: PodRef, options: ExecOptions): Promise<ExecSession>
  attach(pod: PodRef, options: AttachOptions): Promise<ExecSession>
  /**
   * One TCP connection to a port in the pod's network namespace; with `byAddress` only to what listens on the pod's own
   * address. What it has on loopback (for a pod of the host's network: the node) is for port-forward alone.
   */
  portForward(pod: PodRef, port: number, byAddress?: boolean): Promise<ByteStream>
  /** True if the node is known not to answer at the moment. */
  isUnreachable?(nodeName: string): boolean
  /** One of `kubeletEndpoints`, or `usageEndpoint`. */
  nodePage(nodeName: string, path: string): Promise<ReadableStream<Uint8Array>>
  /** `configz`, or what lies below `logs/` of the host. */
  nodeFile?(nodeName: string, path: string): Promise<ReadableStream<Uint8Array>>
}
