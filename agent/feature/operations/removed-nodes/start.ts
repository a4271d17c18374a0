import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { NodeDirectory } from '../../../../mesh/identity/membership.ts'
import { noticeKeyOf, type RemovalNotice, verifyNotice } from '../../../../mesh/identity/removal/notice.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { type NodeAssignment, writeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { NodeRemovedError } from '../../../cluster/leave.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import type { EdgeMesh } from '../../sites/edge/index.ts'
import { RestartRequested } from '../upgrade/index.ts'
import { removedNodeRunning } from './warnings.ts'

interface Needs {
  assignment: NodeAssignment
  directory: DataDirectory
  mesh: NodeMesh
  log: Logger
  ended(error: Error): void
}

/** `key` verifies this node's own notice. An edge node knows it only from its uplink. */
type Removals = () => { key: string; notices: readonly RemovalNotice[] } | undefined

export function start(node: Needs & { cluster: OpenCluster; liveKeyring: LiveKeyring }): Promise<Started> {
  const { membership } = node.cluster
  return exchangeNotices(node, membership, () => ({
    key: noticeKeyOf(node.liveKeyring.current),
    notices: membership.removals,
  }))
}

export function startOnEdge(node: Needs & { mesh: EdgeMesh }): Promise<Started> {
  const roster = node.mesh.roster
  return exchangeNotices(node, roster, () => roster.current.removals)
}

async function exchangeNotices(node: Needs, membership: NodeDirectory, removals: Removals): Promise<Started> {
  const { links, removedNodes } = node.mesh
  let stopping: Promise<void> | undefined
  removedNodes.onReceived((text) => {
    const [own, key] = [membership.node(links.self), removals()?.key]
    if (stopping || own === undefined || key === undefined) return
    const notice = verifyNotice(text, own, key)
    if (notice !== undefined) stopping = restartAsRemoved(node, notice)
  })
  // If the notice has arrived during the start, no later feature starts.
  await stopping
  const update = (): void =>
    removedNodes.setNotices(removals()?.notices.filter(({ key }) => membership.node(key) === undefined) ?? [])
  update()
  const unwatch = membership.onChange(update)
  return {
    async stop() {
      unwatch()
      await stopping
    },
    warnings: () => removedNodes.sightings.map((sighting) => removedNodeRunning(sighting)),
  }
}

async function restartAsRemoved({ assignment, directory, log, ended }: Needs, notice: RemovalNotice): Promise<void> {
  log.warn(`this node was ${notice.reason} while it was away: it restarts, stops its pods, and keeps its data`)
  try {
    // Other features write this object too.
    Object.assign(assignment, { removed: 'gone', notice })
    await writeAssignment(directory.assignment, assignment)
    ended(new RestartRequested())
  } catch (error) {
    log.error('the removal cannot be stored, so this node exits', { error: (error as Error).message })
    ended(new NodeRemovedError())
  }
}
