import { sizeText } from '../../../api/schema/size-text.ts'
import type { RetainedHistory } from '../../../mesh/store/replicated/retention.ts'
import type { Hooks } from '../../framework/feature.ts'
import type { ComponentStatus, NamedLink, NodeStatus, QuorumStatus } from '../../framework/status.ts'
import { warningIdOf, warningKey, warningName } from '../../framework/warning.ts'
import { listedAndCounted } from '../../framework/warning-shares.ts'
import { componentFailed, componentStarting } from '../../framework/warnings.ts'
import type { Upkeep } from '../../node/status/upkeep.ts'
import type { PullStatus } from '../../worker/image/images.ts'

/** Formats a node's status as text. */
export function statusText(status: NodeStatus, featureRows: Hooks['statusRows'][] = []): string {
  const { node, cluster, ready, version, pid, parts, quorum, upkeep, links = [], pulls = [] } = status
  const who = node === '' ? 'this node is not in a cluster yet, and' : `node ${node} of cluster ${cluster}`
  const state = status.isRemoved ? 'no longer a member' : ready ? healthText(status) : 'not ready'
  const head = `${who} is ${state} (skein ${version}, pid ${pid})`
  const rows = parts.map((part) => partRow(part, status))
  if (status.isWorkerDisabled) rows.push(['worker', 'disabled', 'this node runs no pods and has no pod network'])
  if (quorum !== undefined) rows.push(['quorum', quorum.role, quorumText(quorum)])
  if (status.edge !== undefined) rows.push(edgeRow(status.edge))
  if (status.history !== undefined) rows.push(['history', 'kept', historyText(status.history)])
  if (upkeep !== undefined) rows.push(['upkeep', upkeep.freeBytes > 0 ? 'ok' : 'full', upkeepText(upkeep)])
  rows.push(...featureRows.flatMap((rowsOf) => rowsOf(status)))
  if (status.apiAddresses !== undefined) rows.push(['api address', 'shared', status.apiAddresses.join(', ')])
  const { podCidrs = [] } = status
  if (podCidrs.some((cidr) => cidr.includes(':')))
    rows.push(['pod ranges', podCidrs.length > 1 ? 'dual stack' : 'IPv6 only', podCidrs.join(', ')])
  rows.push(...linkRows(links))
  const avoided = (status.avoidedNodes ?? []).map(({ node }) => node)
  const more = avoided.length > 5 ? ` and ${avoided.length - 5} more` : ''
  if (avoided.length > 0) rows.push(['services', 'avoiding', `unreachable: ${avoided.slice(0, 5).join(', ')}${more}`])
  for (const pull of pulls) rows.push([`image ${pull.image}`, 'pulling', pullText(pull)])
  const widths = [0, 1].map((column) => Math.max(...rows.map((row) => row[column]!.length)))
  const lines = rows.map(
    ([name, state, text]) => `  ${name!.padEnd(widths[0]!)}  ${state!.padEnd(widths[1]!)}  ${text}`,
  )
  return [head, ...lines.map((line) => line.trimEnd()), ...warningLines(status)].join('\n')
}

/** The rows already show these, if they are about a component. */
const componentCodes = [componentFailed.kind.code, componentStarting.kind.code]

function warningLines({ node, parts, warnings = [], acknowledgements = [] }: NodeStatus): string[] {
  const all = warnings.filter(
    ({ code, subject }) => !componentCodes.includes(code) || !parts.some(({ name }) => name === subject),
  )
  const listed = listedAndCounted(all)
  const keys = new Set(all.map((warning) => warningKey(warningIdOf(warning, node))))
  return [
    ...listed.filter(({ acknowledged }) => !acknowledged).map((one) => `! ${one.line} [${warningName(one)}]`),
    ...listed
      .filter(({ acknowledged }) => acknowledged)
      .map((one) => `- acknowledged: ${one.line} [${warningName(one)}]`),
    ...acknowledgements
      .filter((one) => !keys.has(warningKey(one)))
      .map((one) => `- acknowledged: [${warningName(one)}]`),
  ]
}

/** The number of health checks that fail and are not acknowledged. */
export function unacknowledgedFailures({ warnings, failures = [] }: NodeStatus): number {
  return (warnings?.filter(({ isHealthCheck, acknowledged }) => isHealthCheck && !acknowledged) ?? failures).length
}

function healthText(status: NodeStatus): string {
  const count = unacknowledgedFailures(status)
  if (count > 0) return `unhealthy: ${count === 1 ? '1 health check fails' : `${count} health checks fail`}`
  return status.failures?.length ? 'ready; its failing health checks are acknowledged' : 'ready'
}

function partRow({ name, state, message }: ComponentStatus, { failures = [] }: NodeStatus): string[] {
  const checks = new Set(failures.filter(({ part }) => part === name).map(({ check }) => check))
  return state === 'ready' && checks.size > 0 ? [name, 'failing', [...checks].join(', ')] : [name, state, message]
}

function edgeRow({ uplink, hasQuorum }: NonNullable<NodeStatus['edge']>): string[] {
  if (uplink === null) return ['edge node', 'cut off', 'no full peer is reachable']
  return ['edge node', hasQuorum ? 'connected' : 'no quorum', `its uplink is ${uplink}`]
}

function historyText({ sinceMs, durable, transient }: RetainedHistory): string {
  const since = sinceMs === null ? '' : ` since ${new Date(sinceMs).toISOString().slice(0, 16)}Z`
  const limits = `at most ${durable.maxAgeMs / 86_400_000} d or ${sizeText(durable.maxBytes)}`
  const reports = `${sizeText(transient.bytes)} of status updates (${transient.maxAgeMs / 60_000} min)`
  return `${sizeText(durable.bytes)} of changes${since} (${limits}); ${reports}`
}

function quorumText({ leader, term, voters, learners, arbiter, heldBack }: QuorumStatus): string {
  const parts = [leader === null ? 'no leader' : `led by ${leader} in term ${term}`]
  if (voters.length > 0) parts.push(`voters ${voters.join(', ')}`)
  if (arbiter) parts.push(`third vote: ${arbiter}`)
  if (learners.length > 0) parts.push(`learners ${learners.join(', ')}`)
  parts.push(...heldBack.map(({ node, reason }) => `${node} does not vote yet: ${reason}`))
  return parts.join('; ')
}

function upkeepText({ freeBytes, totalBytes, authorityEnds, hasRecoveryKey }: Upkeep): string {
  const key = hasRecoveryKey
    ? 'backups are encrypted with the recovery key'
    : 'no recovery key: keep a copy of identity/keyring.json, which decrypts backups'
  const disk = `${sizeText(freeBytes)} of ${sizeText(totalBytes)} free`
  return `${disk}; the cluster's CA is valid until ${authorityEnds.slice(0, 10)}; ${key}`
}

function pullText({ progress, sinceMs }: PullStatus): string {
  const far = progress && `${sizeText(progress.receivedBytes)} of ${sizeText(progress.totalBytes)}`
  return [far, `since ${new Date(sinceMs).toISOString()}`].filter(Boolean).join(', ')
}

/** In a large cluster most links are idle, so those to reachable nodes share one row. */
function linkRows(links: readonly NamedLink[]): string[][] {
  const idle = links.filter(({ isIdle, state }) => isIdle && state === 'connected')
  const rows = links
    .filter((link) => !idle.includes(link))
    .map((link) =>
      link.isIdle
        ? [`link ${link.node}`, 'down', link.lastError ?? 'the node is absent']
        : [`link ${link.node}`, link.state, linkText(link)],
    )
  if (idle.length === 0) return rows
  const names = idle.map(({ node }) => node).sort()
  const more = names.length > maxIdleNames ? ` and ${names.length - maxIdleNames} more` : ''
  return [...rows, ['other links', 'idle', `opened on demand: ${names.slice(0, maxIdleNames).join(', ')}${more}`]]
}

const maxIdleNames = 5

/** Leaves out the link's counters, which are in the JSON output and at /metrics. */
function linkText({ way, via, rttMs, sinceMs, lastError }: NamedLink): string {
  const parts: string[] = []
  if (way !== undefined) parts.push(via === undefined ? way : `${way} ${via}`)
  if (rttMs !== undefined) parts.push(`${rttMs.toFixed(1)} ms`)
  if (sinceMs !== undefined) parts.push(`since ${new Date(sinceMs).toISOString()}`)
  if (lastError !== undefined) parts.push(lastError)
  return parts.join(', ')
}
