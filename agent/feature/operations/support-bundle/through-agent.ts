/** Requests reports through one agent. That agent redacts them, so no Secret reaches a command on another machine. */
import { within } from '../../../../mesh/clock/deadline.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { CommandError } from '../../../framework/command.ts'
import { decodeReport, type LogLimits, type Report } from './report.ts'
import { clusterReportCall, reportCall } from './rpc.ts'

export interface NodeResult extends Report {
  node: string
  state: 'collected' | 'offline' | 'older-release' | 'failed'
  /** The compressed size of a report that came from another node. */
  transferredBytes?: number
}

export const concurrentNodes = 4
const remedies = {
  offline: 'the node is unreachable; run skein support-bundle on it',
  'older-release': 'the node is still starting, or this feature has failed there; run skein support-bundle on it',
}

export function selectNodes(names: string[], wanted: string[] | undefined): string[] {
  const unknown = wanted?.find((name) => !names.includes(name))
  if (unknown !== undefined) throw new CommandError(`there is no node named ${unknown}; see skein node list`)
  return names.filter((name) => wanted?.includes(name) ?? true).sort()
}

export async function gatherRemotely(
  flags: RunningNodeFlags,
  limits: LogLimits,
  wanted?: string[],
): Promise<{ nodes: NodeResult[]; cluster: Report }> {
  const { names, base64 } = await askNode(flags, clusterReportCall)
  const slots = new Semaphore(concurrentNodes)
  const collect = (node: string): Promise<NodeResult> =>
    slots
      .run(() => askAgent(flags, limits, node, false))
      .catch(({ message }: Error) => ({ node, state: 'failed', files: {}, notes: [message] }))
  const nodes = await Promise.all(selectNodes(names, wanted).map(collect))
  return { nodes, cluster: decodeReport(Buffer.from(base64, 'base64')) }
}

export async function askAgent(
  flags: RunningNodeFlags,
  { sinceMs, logBytes }: LogLimits,
  node: string,
  isSelf: boolean,
): Promise<NodeResult> {
  const timeoutMs = isSelf ? 90_000 : 600_000
  const late = () => new Error(`no report within ${timeoutMs / 1000} s; try a smaller --log-size`)
  const response = await within(timeoutMs, askNode(flags, reportCall, { node, sinceMs, logBytes }), late)
  if (response.state !== 'collected')
    return { node, state: response.state, files: {}, notes: [remedies[response.state]] }
  const bytes = Buffer.from(response.base64, 'base64')
  return { node, state: 'collected', transferredBytes: isSelf ? undefined : bytes.length, ...decodeReport(bytes) }
}
