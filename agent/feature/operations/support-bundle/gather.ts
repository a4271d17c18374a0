/** The command's side: requests each node's report through the local agent, and falls back to this machine's files. */

import { within } from '../../../../mesh/clock/deadline.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Member } from '../../../../mesh/identity/member.ts'
import { readAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { askAdmin } from '../../../framework/admin-socket/client.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { type NodeStatus, readStatus } from '../../../framework/status.ts'
import { readAgentSettings } from './agent-settings.ts'
import { clusterReport } from './cluster-report.ts'
import { type Collection, collectReport } from './collect.ts'
import { loadRedactor } from './known-secrets.ts'
import type { Report } from './report.ts'
import { flushStoreCall } from './rpc.ts'
import { StateReader } from './state-reader.ts'
import { askAgent, concurrentNodes, type NodeResult, selectNodes } from './through-agent.ts'

type Request = Omit<Collection, 'agentPid' | 'isCurrent' | 'documents'>

/** Collects from the named nodes, or from all members. A node that fails has a result that says why. */
export async function gather(request: Request, wanted?: string[]): Promise<{ nodes: NodeResult[]; cluster: Report }> {
  const { directory, configFile } = request
  // A hanging agent and a damaged file are reasons to create a bundle, so neither may prevent it.
  const status = await readStatus(directory.statusSocket).catch(() => undefined)
  const self = (await readAssignment(directory.assignment).catch(() => undefined))?.nodeName ?? 'local'
  const isCurrent = status !== undefined && (await flushStore(directory))
  const state = new StateReader(directory)
  const names = [...new Set([self, ...(await memberNames(state, status))])]
  const selected = selectNodes(names, wanted)
  const redactor = await loadRedactor(directory, readAgentSettings(configFile, status?.pid), state)
  const collect = async (node: string): Promise<NodeResult> => {
    const failed = (note: string): NodeResult => ({ node, state: 'failed', files: {}, notes: [redactor.text(note)] })
    const result = status
      ? await askAgent({ dataDir: directory.root }, request, node, node === self).catch(({ message }: Error) =>
          failed(message),
        )
      : failed('the local agent is not running or does not respond')
    if (node !== self || (result.state === 'collected' && !request.logFile)) return result
    const documents = status ? { 'status.json': status } : {}
    const { files, notes } = await collectReport({ ...request, agentPid: status?.pid, isCurrent, documents }, state)
    if (result.state !== 'collected') notes.unshift(`collected without the agent: ${result.notes[0]}`)
    return { node, state: 'collected', files: { ...result.files, ...files }, notes }
  }
  const slots = new Semaphore(concurrentNodes)
  // Read immediately after the redactor's values, so that both describe the same pods.
  const cluster = await clusterReport(state, redactor)
  if (!isCurrent) cluster.notes.push('the files in cluster/ may lack the last 30 minutes of changes')
  return { cluster, nodes: await Promise.all(selected.map((node) => slots.run(() => collect(node)))) }
}

/** Returns false if the agent cannot do it, because it is still starting, or has a full disk. */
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
