import { rm } from 'node:fs/promises'
import { systemClock } from '../../mesh/clock/clock.ts'
import { isPlausibleTime } from '../../mesh/clock/plausible-time.ts'
import { clusterKeyPair } from '../../mesh/identity/cluster-key.ts'
import type { Joined } from '../../mesh/identity/join-protocol.ts'
import { createKeyring, type Keyring, parseKeyring, writeKeyring } from '../../mesh/identity/keyring.ts'
import type { NodeKey } from '../../mesh/identity/node-key.ts'
import { readPrivateFile, writePrivateFile } from '../../mesh/identity/private-file.ts'
import { createRecoveryKey } from '../../mesh/identity/recovery-key.ts'
import { parseToken } from '../../mesh/identity/token.ts'
import type { Role } from '../../mesh/link/links.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { joinByToken } from '../../mesh/node/enter.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import { assertFreeSpace } from '../framework/disk-space.ts'
import { checkHost, UnusableRangeError } from '../network/pod-network/pod-network.ts'
import {
  type ClusterSettings,
  type NodeAssignment,
  readAssignment,
  writeAssignment,
} from './assignment/node-assignment.ts'
import { assertAgrees, firstAssignment, requestedName } from './assignment/requested-assignment.ts'
import type { MemberOptions } from './flags.ts'
import { NodeRemovedError } from './leave.ts'
import { eraseKeyFile, recordKeyFile, writeKeyFile } from './recovery-key-files.ts'
import { type FoundToken, findToken, namedToken } from './token-source.ts'

export interface JoinOrCreateOptions {
  options: MemberOptions
  directory: DataDirectory
  nodeKey: NodeKey
  log: Logger
  signal: AbortSignal
  /** Called with the reason why a join has not succeeded yet. */
  retrying?(reason: string): void
}

/** A node's assignment, and the keys that all members share. */
export interface ClusterIdentity {
  assignment: NodeAssignment
  keyring: Keyring
  /** Set if this start created the cluster. */
  created?: CreatedCluster
}

export interface CreatedCluster {
  /** Secret. The caller shows it once, and then calls `eraseKeyFile`. Undefined if the key stays in a file. */
  recoveryKey?: string
}

/**
 * Resumes the cluster in the data directory. If there is none, joins with the given token, and without a token creates
 * a new cluster. A join is retried while no member responds, and throws if the cluster refuses it. The caller must
 * first rule out, with `plannedStartMode`, that an empty directory means lost state.
 */
export async function joinOrCreateCluster(enter: JoinOrCreateOptions): Promise<ClusterIdentity> {
  const { options, directory } = enter
  const assignment = await readAssignment(directory.assignment)
  const keyring = await readPrivateFile(directory.keyring)
  const named = { flag: options.join.token, env: process.env }
  if (assignment !== undefined && keyring !== undefined) {
    if (assignment.removed === 'gone' && assignment.notice === undefined) throw new NodeRemovedError()
    assertAgrees(options, assignment)
    const present = parseKeyring(directory.keyring, keyring)
    // A token file left over from the join is ignored. Only a token given explicitly for this start is checked.
    const token = await namedToken(named)
    if (token !== undefined) assertSameCluster(token, assignment, present)
    return { assignment, keyring: present }
  }
  await assertFreeSpace(directory.root)
  const token = await findToken({ ...named, installed: directory.joinToken, executable: process.execPath })
  if (token !== undefined && keyring === undefined) return join(enter, token)
  return found(enter, keyring)
}

/** `assertTokenFits` for a full peer. */
export function assertSameCluster(token: FoundToken, assignment: NodeAssignment, keyring: Keyring): void {
  assertTokenFits(token, assignment, clusterKeyPair(keyring).publicKey.toString('hex'), 'peer')
}

/** Throws when a member is given a token of another cluster, or for another role. */
export function assertTokenFits(
  { text, from }: FoundToken,
  { clusterName }: NodeAssignment,
  clusterKey: string,
  role: Role,
): void {
  const token = parseToken(text)
  if (token.clusterKey === clusterKey) {
    if ((token.role ?? 'peer') === role) return
    throw new Error(
      `this node is ${role === 'edge' ? 'an edge node' : 'a full peer'}, and the token from ${from} does not change the role: start without the token. To change the role, remove the node with skein node remove, run skein uninstall --state on it, and join again`,
    )
  }
  throw new Error(
    `this node is already in cluster ${clusterName}, but the token from ${from} belongs to another cluster: start without the token, or with an empty --data-dir. To discard this node's state and join, run skein uninstall --state first`,
  )
}

/** Throws if this host cannot use the ranges, which cannot be changed once the cluster exists. */
export function checkedFirstAssignment(options: Pick<MemberOptions, 'assignment'>): NodeAssignment {
  const assignment = firstAssignment(options)
  const [obstacle] = checkHost(assignment).errors
  if (obstacle !== undefined) throw new UnusableRangeError(obstacle)
  return assignment
}

/** Creates a new cluster. If an interrupted first start left a keyring, that keyring is used. */
async function found(
  { options, directory, log }: JoinOrCreateOptions,
  stored: string | undefined,
): Promise<ClusterIdentity> {
  const assignment = checkedFirstAssignment(options)
  if (stored !== undefined) {
    await writeAssignment(directory.assignment, assignment)
    return { assignment, keyring: parseKeyring(directory.keyring, stored), created: {} }
  }
  const nowMs = systemClock.nowMs()
  if (!isPlausibleTime(nowMs)) {
    const shown = new Date(nowMs).toISOString().slice(0, 10)
    throw new Error(
      `this machine's clock says ${shown}: set it (timedatectl set-ntp true, or date), then create the cluster`,
    )
  }
  const { recoveryKeyFile, showsSecrets } = options
  const recoveryKey = createRecoveryKey()
  // The recovery key is written first: a keyring must not exist whose recovery key was never saved. That includes a key
  // for the terminal, because the start may fail before it is shown.
  if (recoveryKeyFile === undefined) await writePrivateFile(directory.recoveryKey, `${recoveryKey.text}\n`)
  else {
    await writeKeyFile(recoveryKeyFile, recoveryKey)
    await recordKeyFile(directory, recoveryKeyFile)
    await eraseKeyFile(directory)
  }
  const keyring = { ...(await createKeyring(assignment.clusterName, nowMs)), recoveryPublicKey: recoveryKey.publicKey }
  await writeKeyring(directory.keyring, keyring)
  await writeAssignment(directory.assignment, assignment)
  if (recoveryKeyFile !== undefined) return { assignment, keyring, created: {} }
  if (showsSecrets) return { assignment, keyring, created: { recoveryKey: recoveryKey.text } }
  log.warn(
    `the recovery key is in ${directory.recoveryKey}: move that file to a safe place outside the cluster, because you need it to restore backups`,
  )
  return { assignment, keyring, created: {} }
}

async function join(enter: JoinOrCreateOptions, token: FoundToken): Promise<ClusterIdentity> {
  const { assignment, keyring } = await joinWith(enter, token, ({ keyring }) => {
    if (keyring === undefined) throw new Error('the cluster admitted this node as an edge node: start it again')
    return writeKeyring(enter.directory.keyring, keyring)
  })
  return { assignment, keyring: keyring! }
}

/** Joins in either role. `complete` writes the file that marks the data directory as a member's. */
export async function joinWith(
  enter: JoinOrCreateOptions,
  { text, from }: FoundToken,
  complete: (joined: Joined) => Promise<void>,
): Promise<Joined & { assignment: NodeAssignment }> {
  const { options, directory, log } = enter
  const name = requestedName(options)
  log.info('joining a cluster', { token: from, name, members: parseToken(text).endpoints.members.join(' ') })
  const { replace } = options.join
  const joined = await joinByToken({ ...enter, files: directory, network: options.mesh, name, token: text, replace })
  const { member } = joined
  const settings = joined.settings as ClusterSettings
  const assignment: NodeAssignment = {
    ...settings,
    format: 1,
    nodeName: member.name,
    nodeNumber: member.number,
    isFounder: false,
    ...(joined.lineage !== undefined && { lineages: [joined.lineage] }),
  }
  // The assignment is written first: with only a keyring, the next start would create a new cluster.
  await writeAssignment(directory.assignment, assignment)
  await complete(joined)
  await rm(directory.joinToken, { force: true })
  // A setting that is left from another cluster would otherwise stop the node at some later start, with nobody watching.
  assertAgrees(options, assignment)
  return { ...joined, assignment }
}
