import { ApiError, type StatusDetails } from '../../../api/object/api-error.ts'
import type { AttachOptions, ExecOptions, LogOptions, PodRef } from '../../../api/server/pod/pod-streams.ts'

/** The purpose of a tunnel to the node that runs a pod. */
export const podStreamPurpose = 'pod-stream'

/** What is asked of the node that runs the pod. */
export type PodStreamRequest =
  | { verb: 'logs'; pod: PodRef; options: LogOptions }
  | { verb: 'exec'; pod: PodRef; options: ExecOptions }
  | { verb: 'attach'; pod: PodRef; options: AttachOptions }
  | { verb: 'portForward'; pod: PodRef; port: number; byAddress?: boolean }
  /** A request about the node. The pod's other fields are empty. */
  | { verb: 'nodePage'; pod: PodRef; options: { path: string } }
  /** The same as `nodePage`. Only release 0.6.0 sends it. */
  | { verb: 'nodeMetrics'; pod: PodRef; options: { path: string } }
  /** Also about the node. */
  | { verb: 'nodeFile'; pod: PodRef; options: { path: string } }

/** Which streams a command has. */
export interface CommandStreams {
  stdin: boolean
  stdout: boolean
  stderr: boolean
}

/** A serialized ApiError. */
export interface Refusal {
  code: number
  reason: string
  message: string
  details: StatusDetails
}

/** The most stdin that may be unacknowledged, so that a process that does not read cannot block other frames. */
export const inputWindowBytes = 256 * 1024

export function refusalOf(error: unknown): Refusal {
  if (error instanceof ApiError) {
    const { code, reason, message, details } = error
    return { code, reason, message, details }
  }
  const message = error instanceof Error ? error.message : String(error)
  return { code: 500, reason: 'InternalError', message, details: {} }
}

export function errorOf(content: Buffer): ApiError {
  const { code, reason, message, details } = JSON.parse(content.toString()) as Refusal
  return new ApiError(code, reason, message, details)
}

/** Throws ApiError for a request that this release does not understand. */
export function parseRequest(content: Buffer): PodStreamRequest {
  const request = JSON.parse(content.toString()) as Partial<Omit<PodStreamRequest, 'verb'>> & Record<string, unknown>
  const { verb, pod, options, port } = request
  const isPod = isRecord(pod) && ['namespace', 'name', 'uid', 'nodeName'].every((key) => typeof pod[key] === 'string')
  const isWhole = verb === 'portForward' ? Number.isInteger(port) : isRecord(options)
  if (
    !isPod ||
    !isWhole ||
    !['logs', 'exec', 'attach', 'portForward', 'nodePage', 'nodeMetrics', 'nodeFile'].includes(verb as string)
  ) {
    throw new ApiError(501, 'NotImplemented', `this node does not know how to ${String(verb)}`)
  }
  return request as unknown as PodStreamRequest
}

const isRecord = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null
