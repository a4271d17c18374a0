import { isIP } from 'node:net'
import { percentDecoded } from '../../object/percent-decoded.ts'
import type { Status } from '../../object/status.ts'
import type { UserInfo } from '../../object/user.ts'
import type { RequestInfo } from '../request/request-info.ts'
import type { Level, Stage } from './policy.ts'

/** A line of the audit log. Upstream: k8s.io/apiserver/pkg/apis/audit/v1/types.go; fields in its order. */
export interface AuditEvent {
  kind: 'Event'
  apiVersion: 'audit.k8s.io/v1'
  level: Level
  auditID: string
  stage: Stage
  requestURI: string
  verb: string
  user: EventUser
  impersonatedUser?: EventUser
  sourceIPs?: string[]
  userAgent?: string
  objectRef?: ObjectReference
  responseStatus?: Partial<Status>
  requestObject?: unknown
  responseObject?: unknown
  requestReceivedTimestamp: string
  stageTimestamp: string
  annotations?: Record<string, string>
}

interface EventUser {
  username?: string
  uid?: string
  groups?: string[]
  extra?: Record<string, string[]>
}

interface ObjectReference {
  resource?: string
  namespace?: string
  name?: string
  uid?: string
  apiGroup?: string
  apiVersion?: string
  resourceVersion?: string
  subresource?: string
}

const maxAgentLength = 1024

export function eventUser({ name, uid, groups, extra }: UserInfo): EventUser {
  const hasExtra = extra !== undefined && Object.keys(extra).length > 0
  return { username: name, uid: uid || undefined, groups, extra: hasExtra ? extra : undefined }
}

export function userAgentOf(headers: Headers): string | undefined {
  const agent = headers.get('user-agent')
  if (!agent) return undefined
  return agent.length > maxAgentLength ? `${agent.slice(0, maxAgentLength)}...TRUNCATED` : agent
}

export function referenceOf(info: RequestInfo): ObjectReference | undefined {
  if (!info.isResource) return undefined
  return {
    resource: info.resource || undefined,
    namespace: info.namespace || undefined,
    name: info.name || undefined,
    uid: undefined,
    apiGroup: info.group || undefined,
    apiVersion: info.version || undefined,
    resourceVersion: undefined,
    subresource: info.subresource || undefined,
  }
}

/** Who sent it, by proxies' own words, and last the other end of the connection. Upstream: SourceIPs of apimachinery's net. */
export function sourceIps(headers: Headers, address: string): string[] | undefined {
  const forwarded = headers.get('x-forwarded-for')?.split(',') ?? []
  const sources = forwarded.map((text) => text.trim()).filter(isAddress)
  const real = headers.get('x-real-ip')?.trim()
  if (real && isAddress(real) && !sources.includes(real)) sources.push(real)
  if (address !== '' && sources.at(-1) !== address) sources.push(address)
  return sources.length > 0 ? sources : undefined
}

const isAddress = (text: string) => isIP(text) !== 0

const secretName = /token|password|passwd|secret|api[-_]?key|authorization|credential|signature/i

/** What is asked for, without the values of parameters that are credentials by their names. */
export function shownTarget(target: string): string {
  const mark = target.indexOf('?')
  if (mark < 0) return target
  const parameters = target.slice(mark + 1).split('&')
  const shown = parameters.map((parameter) => {
    const equals = parameter.indexOf('=')
    const isSecret = equals > 0 && secretName.test(percentDecoded(parameter.slice(0, equals)))
    return isSecret ? `${parameter.slice(0, equals)}=***` : parameter
  })
  return `${target.slice(0, mark + 1)}${shown.join('&')}`
}

/** As Kubernetes' MicroTime. */
export const microTime = (ms: number) => `${new Date(ms).toISOString().slice(0, -1)}000Z`
