import type { NodeId } from '../raft/entry.ts'

/** How a node reaches another. */
export interface ReportedLink {
  peer: NodeId
  /** Not by way of a relay. */
  isDirect: boolean
  rttMs?: number
}

/** What a node tells the leader about itself. */
export interface Report {
  /** The highest level this build knows, see mesh/log/codec/feature-level.ts. */
  featureLevel: number
  /** See `MemberLog.writeP99Ms`. */
  writeP99Ms?: number
  /** How far its machine's clock is ahead of that of this leader; absent before the first answer. */
  aheadMs?: number
  /** What runs above the mesh has said lately that it works. */
  isAlive: boolean
  /** To every peer that it is connected with. */
  links: ReportedLink[]
}

/** The leader's immediate response to a report, from which the node learns the cluster time. */
export interface ReportResponse {
  /** The leader's machine's clock, and cluster time as the leader has it. */
  machineMs: number
  clusterMs: number
  /** False before this leader has compared its clock with others': only `machineMs` counts. */
  isAgreed: boolean
}

/** With `compareAgain`, the leader asks for a report because its clock or cluster time has moved. */
export type ReportMessage = { number: number } & (
  | { report: Report }
  | { answer: ReportResponse }
  | { compareAgain: true }
)

/** First byte; JSON follows, since it is rare and small. Fields only get added. */
const format = 1
/** Of a report, so that a broken peer cannot fill the memory. */
const maxLinks = 4096

/** Without these flags, release 0.6.0 ignores `writeP99Ms`, and sends and expects a report every few seconds. */
function withFlags(message: ReportMessage): object {
  if ('report' in message) return { ...message, report: { ...message.report, isFsync: true, isSparse: true } }
  return 'answer' in message ? { ...message, answer: { ...message.answer, isSparse: true } } : message
}

export function encodeReportMessage(message: ReportMessage): Uint8Array {
  const body = new TextEncoder().encode(JSON.stringify(withFlags(message)))
  const bytes = new Uint8Array(body.byteLength + 1)
  bytes[0] = format
  bytes.set(body, 1)
  return bytes
}

/** Undefined when no release of ours wrote it. */
export function decodeReportMessage(bytes: Uint8Array): ReportMessage | undefined {
  if (bytes[0] === undefined || bytes[0] < format) return undefined
  let value: { number?: unknown; report?: Partial<Report>; answer?: Partial<ReportResponse>; compareAgain?: unknown }
  try {
    value = JSON.parse(new TextDecoder().decode(bytes.subarray(1)))
  } catch {
    return undefined
  }
  if (typeof value !== 'object' || value === null || !isNumber(value.number)) return undefined
  const { number } = value
  if (value.compareAgain === true) return { number, compareAgain: true }
  const report = asReport(value.report)
  if (report !== undefined) return { number, report }
  const answer = asAnswer(value.answer)
  return answer === undefined ? undefined : { number, answer }
}

function asReport(value: Partial<Report> | undefined | null): Report | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const { featureLevel, writeP99Ms, aheadMs, isAlive, links } = value
  if (!isNumber(featureLevel) || !isAbsentOr(writeP99Ms) || !isAbsentOr(aheadMs)) return undefined
  if (!Array.isArray(links) || links.length > maxLinks || !links.every(isLink)) return undefined
  return { featureLevel, writeP99Ms, aheadMs, isAlive: isAlive === true, links }
}

function asAnswer(value: Partial<ReportResponse> | undefined | null): ReportResponse | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const { machineMs, clusterMs, isAgreed } = value
  if (!isNumber(machineMs) || !isNumber(clusterMs)) return undefined
  return { machineMs, clusterMs, isAgreed: isAgreed === true }
}

function isLink(value: unknown): value is ReportedLink {
  if (typeof value !== 'object' || value === null) return false
  const { peer, isDirect, rttMs } = value as Partial<ReportedLink>
  return typeof peer === 'string' && typeof isDirect === 'boolean' && isAbsentOr(rttMs)
}

function isAbsentOr(value: unknown): value is number | undefined {
  return value === undefined || isNumber(value)
}

function isNumber(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value)
}
