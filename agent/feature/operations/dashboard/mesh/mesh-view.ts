import type { MeshLink, MeshNode, MeshView } from '../model/protocol.ts'
import { meshWarnings } from './mesh-warnings.ts'
import type { NodeReport } from './report.ts'

export interface ReceivedReport {
  name: string
  /** The newest; absent where none has come. */
  report?: NodeReport
  /** The node has sent reports and then stopped. */
  isSilent?: boolean
}

const linkOf = (from: ReceivedReport, to: ReceivedReport) => from.report?.links.find(({ node }) => node === to.name)

/**
 * Builds the view of the whole mesh from the nodes' reports. Leadership and reachability are as this node sees them.
 * Pure.
 */
export function meshView(own: ReceivedReport, others: readonly ReceivedReport[]): MeshView {
  const all = [own, ...others].sort((a, b) => (a.name < b.name ? -1 : 1))
  const isReachable = (node: ReceivedReport) => linkOf(own, node)?.way || own.report?.idle?.includes(node.name)
  const answering = new Set(all.filter((node) => node === own || (!node.isSilent && isReachable(node))))
  const quorum = own.report?.quorum
  const nodes = all.map((node): MeshNode => {
    const { name, report } = node
    const answers = answering.has(node)
    const role = answers && quorum?.leader === name ? 'leader' : quorum?.voters.includes(name) ? 'voter' : 'learner'
    return { name, role, answers, version: report?.version, traffic: report?.traffic }
  })
  const links = all.flatMap((from, index) => all.slice(index + 1).flatMap((to) => between(from, to, answering) ?? []))
  const reporters = all.map((node) => ({ ...node, answers: answering.has(node) }))
  const idlePairs = [...answering].flatMap(({ name, report }) =>
    (report?.idle ?? []).map((other) => [name, other].sort().join(' ')),
  )
  const idleLinks = new Set(idlePairs).difference(new Set(links.map(({ from, to }) => `${from} ${to}`))).size
  return { nodes, links, idleLinks, warnings: meshWarnings(reporters, own.report?.expectedSilent ?? []) }
}

/** Undefined if neither end reports the link. */
function between(from: ReceivedReport, to: ReceivedReport, answering: Set<ReceivedReport>): MeshLink | undefined {
  const told = (answering.has(from) && linkOf(from, to)) || (answering.has(to) && linkOf(to, from))
  if (!told) return undefined
  const ends = { from: from.name, to: to.name }
  if (!told.way || !answering.has(from) || !answering.has(to)) return { ...ends, way: 'down', detail: told.lastError }
  const overUdp = isBehindNat(from, to) && isBehindNat(to, from) ? 'punched' : 'direct'
  const roundTripMs = told.rttMs === undefined ? undefined : Math.round(told.rttMs * 10) / 10
  return { ...ends, way: told.way === 'udp' ? overUdp : told.way, roundTripMs, loss: told.loss, detail: told.via }
}

function isBehindNat(node: ReceivedReport, seenBy: ReceivedReport): boolean {
  const seenAt = linkOf(seenBy, node)?.host
  return seenAt !== undefined && node.report !== undefined && !node.report.addresses.includes(seenAt)
}
