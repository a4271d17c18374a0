import type { LiveKeyring } from '../../mesh/identity/keys/live-keyring.ts'
import type { NodeDirectory } from '../../mesh/identity/membership.ts'
import type { Mesh, MeshReplica } from '../../mesh/node/index.ts'
import type { ReplicaPolicies } from '../../mesh/node/replica.ts'
import type { EncryptedStore } from '../../mesh/store/encryption/encrypted-store.ts'
import type { ValueCipher } from '../../mesh/store/encryption/value-cipher.ts'
import type { ReplicatedStore } from '../../mesh/store/replicated/replicated.ts'
import { withCommandAuthor } from '../framework/author/command-author.ts'
import { nodeName } from './assignment/flags.ts'
import { refusalOfNumber } from './assignment/member-ranges.ts'
import { readNameUse } from './assignment/name-use.ts'
import type { ClusterSettings, NodeAssignment } from './assignment/node-assignment.ts'
import { writeFirstEntries } from './encryption/first-entries.ts'
import { secretCipher, withEncryptedSecrets } from './encryption/secret-cipher.ts'
import { hadLog, recordMembership } from './first-start.ts'
import { leaveCluster } from './leave.ts'
import { LevelGate } from './level-gate.ts'
import type { MeshSources } from './mesh.ts'

export interface ClusterOptions extends MeshSources, Pick<ReplicaPolicies, 'viewSetAside' | 'outvoted'> {
  mesh: Mesh
  liveKeyring: LiveKeyring
  /** Called when this node has been removed from the cluster and may stop. */
  removed(): void
  /** Called when its removal cannot be stored on this node's disk. */
  failed(error: Error): void
}

/** What a node of either role has of the cluster. An edge node has no store. */
export interface ClusterView {
  store?: ReplicatedStore
  membership: NodeDirectory
}

/** The mesh's replica, with what the API adds to it. Secrets may be encrypted in `store`. */
export interface OpenCluster extends MeshReplica {
  /** The same store, which encrypts and decrypts Secrets with `cipher`. */
  apiStore: EncryptedStore
  cipher: ValueCipher
  levels: LevelGate
}

/** `Mesh.openReplica` with Kubernetes' rules. */
export async function openCluster(options: ClusterOptions): Promise<OpenCluster> {
  const { directory, assignment, mesh, liveKeyring, viewSetAside, outvoted } = options
  const { links, consensus } = mesh
  const stopping = new AbortController()
  const leave = async () => {
    const leaving = { assignment, file: directory.assignment, consensus, signal: stopping.signal }
    if (await leaveCluster(leaving)) options.removed()
  }
  const removed = () => void leave().catch(options.failed)
  const replica = await mesh.openReplica({
    number: assignment.nodeNumber,
    liveKeyring,
    hadLog: hadLog(directory, options.keyring),
    firstEntries: ({ store, log }) => writeFirstEntries(store, log, assignment),
    retention: options.options.retention,
    attribute: withCommandAuthor,
    admission: admissionOf(assignment),
    removed,
    viewSetAside,
    outvoted,
  })
  const { store, membership } = replica
  if (assignment.removed === 'leaving' && membership.member(links.self) === undefined) removed()
  const nameOf = (key: string) => mesh.nameOf(key) ?? key
  const levels = new LevelGate({ consensus, tunnels: mesh.tunnels, nameOf, barrier: () => store.barrier() })
  const cipher = secretCipher(liveKeyring)
  await recordMembership(options, true)
  const stop = () => {
    stopping.abort()
    return replica.stop()
  }
  return { ...replica, apiStore: withEncryptedSecrets(store, cipher), cipher, levels, stop }
}

function admissionOf(assignment: NodeAssignment): ReplicaPolicies['admission'] {
  const { clusterName, clusterDomain, clusterCidr, serviceCidr, nodeCidr } = assignment
  const settings: ClusterSettings = {
    clusterName,
    clusterDomain,
    clusterCidr,
    serviceCidr,
    nodeCidr,
    // The cluster may gain IPv6 while this node runs.
    get secondary() {
      return assignment.secondary
    },
  }
  return {
    settings,
    checkName: nodeName,
    refusalOfNumber: (number) => refusalOfNumber(settings, number),
    nameUse: ({ store, membership }, name) => readNameUse(store, membership, name),
  }
}
