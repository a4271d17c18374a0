/** The command's side: requests each node's report through the local agent, and falls back to this machine's files. */

import { within } from '../../../../mesh/clock/deadline.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Member } from '../../../../mesh/identity/member.ts'
import { readAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { askAdmin } from '../../../framework/admin-socket/client.ts'
import { CommandError } from '../../../framework/command.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { type NodeStatus, readStatus } from '../../../framework/status.ts'
import { readAgentSettings } from './agent-settings.ts'
import { clusterReport } from './cluster-report.ts'
import { type Collection, collectReport } from './collect.ts'
import { loadRedactor } from './known-secrets.ts'
import { decodeReport, type Report } from './report.ts'
import { flushStoreCall, reportCall } from './rpc.ts'
import { StateReader } from './state-reader.ts'

type Request = Omit<Collection, 'agentPid' | 'isCurrent' | 'documents'>

export interface NodeResult extends Report {
  node: string
  state: 'collected' | 'offline' | 'older-release' | 'failed'
  /** The compressed size of a report that came from another node. */
  transferredBytes?: number
}

const concurrentNodes = 4
const remedies = {
  offline: 'the node is unreachable; run skein support-bundle on it',
  'older-release':
    'the node runs an older release or is starting; copy this executable to it and run skein support-bundle there',
}

/** Collects from the named nodes, or from all members. A node that fails has a result that says why. */
export async function gather(request: Request, wanted?: string[]): Promise<{ nodes: NodeResult[]; cluster: Report }> {
  const { directory, configFile } = request
  // A hanging agent and a damaged file are reasons to create a bundle, so neither may prevent it.
  const status = await readStatus(directory.statusSocket).catch(() => undefined)
  const self = (await readAssignment(directory.assignment).catch(() => undefined))?.nodeName ?? 'local'
  const isCurrent = status !== undefined && (await flushStore(directory))
  const state = new StateReader(directory)
  const names = [...new Set([self, ...(await memberNames(state, status))])].sort()
  const unknown = wanted?.find((name) => !names.includes(name))
  if (unknown !== undefined) throw new CommandError(`there is no node named ${unknown}; see skein node list`)
  const redactor = await loadRedactor(directory, readAgentSettings(configFile, status?.pid), state)
  const collect = async (node: string): Promise<NodeResult> => {
    const failed = (note: string): NodeResult => ({ node, state: 'failed', files: {}, notes: [redactor.text(note)] })
    const result = status
      ? await askAgent(request, node, node === self).catch(({ message }: Error) => failed(message))
      : failed('the local agent is not running or does not respond')
    if (node !== self || (result.state === 'collected' && !request.logFile)) return result
    const documents = status ? { 'status.json': status } : {}
    const { files, notes } = await collectReport({ ...request, agentPid: status?.pid, isCurrent, documents }, state)
    if (result.state !== 'collected') notes.unshift(`collected without the agent: ${result.notes[0]}`)
    return { node, state: 'collected', files: { ...result.files, ...files }, notes }
  }
  const slots = new Semaphore(concurrentNodes)
  const selected = names.filter((name) => wanted?.includes(name) ?? true)
  // Read immediately after the redactor's values, so that both describe the same pods.
  const cluster = await clusterReport(state, redactor)
  if (!isCurrent) cluster.notes.push('the files in cluster/ may lack the last 30 minutes of changes')
  return { cluster, nodes: await Promise.all(selected.map((node) => slots.run(() => collect(node)))) }
}

/** Returns false if the agent cannot do it, because it is older, still starting, or has a full disk. */
function flushStore({ adminSocket }: DataDirectory): Promise<boolean> {
  return within(15_000, askAdmin(adminSocket, flushStoreCall), () => new Error('timeout')).then(
    () => true,
    () => false,
  )
}

async function memberNames(state: StateReader, status: NodeStatus | undefined): Promise<string[]> {
  // Other nodes give an edge node no reports.
  if (status?.edge) return []
  const names: string[] = []
  try {
    for (const prefix of ['mesh/members/', 'mesh/edges/'] as const)
      for await (const { name } of state.objects<Member>(prefix)) names.push(name)
    return names
  } catch {
    // The notes of the cluster report say why the store is unreadable.
    return [...names, ...(status?.links?.map(({ node }) => node) ?? [])]
  }
}

async function askAgent({ directory, sinceMs, logBytes }: Request, node: string, isSelf: boolean): Promise<NodeResult> {
  const timeoutMs = isSelf ? 90_000 : 600_000
  const late = () => new Error(`no report within ${timeoutMs / 1000} s; try a smaller --log-size`)
  const response = await within(
    timeoutMs,
    askAdmin(directory.adminSocket, reportCall, { node, sinceMs, logBytes }),
    late,
  )
  if (response.state !== 'collected')
    return { node, state: response.state, files: {}, notes: [remedies[response.state]] }
  const bytes = Buffer.from(response.base64, 'base64')
  return { node, state: 'collected', transferredBytes: isSelf ? undefined : bytes.length, ...decodeReport(bytes) }
}
