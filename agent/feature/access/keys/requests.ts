/** Serves `skein keys rotate`, `retire` and `admit` on any node. The leader does the rest. */

import { acceptedKeySets, activeKeyNumber, keySets, newestKeyNumber } from '../../../../mesh/identity/keys/key-sets.ts'
import { tokenReloadMs } from '../../../../mesh/identity/keys/keyring-follower.ts'
import type { Exposure, Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { sealKeys } from '../../../../mesh/identity/keys/sealed-keys.ts'
import { encodeRecord, type Gone, stateKeys } from '../../../../mesh/identity/member.ts'
import { assertWritable } from '../../../cluster/admin.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { currentAuthor } from '../../../framework/author/command-author.ts'
import type { Needs } from './needs.ts'
import { joinedSince } from './plan.ts'
import { quarantine, revokeJoinTokens, rotationOf, writeRotation } from './records.ts'
import type { RotateRequest } from './rpc.ts'
import { afterRemoval, assertNoneInUse } from './stolen-nodes.ts'

const dayMs = 24 * 3600_000
/** A node is recorded as gone this long after its last sign of life, at most. */
const absenceDelayMs = 60_000
/** All sets are stored in one value, at about 2.5 kB each. The rest of its room is kept for break-ins. */
const maxRoutineKeySets = 250

const changedMeanwhile = () =>
  new AdminRefusal('the key rotation changed in the meantime: see skein keys status, then try again')

export async function rotate(node: Needs, request: RotateRequest): Promise<{ warnings: string[] }> {
  const { cluster } = node
  if (!/^[0-9a-f]{64}$/.test(request.recoveryPublicKey ?? '0'.repeat(64)))
    throw new AdminRefusal('the recovery key is invalid')
  if (request.keptCertificate !== undefined && request.keptCertificate !== currentAuthor()?.certificateId)
    throw new AdminRefusal('a lockout can keep only the certificate with which it is ordered')
  await assertWritable(node)
  await cluster.store.barrier()
  const exposure = exposureOf(node, request)
  if (exposure === undefined) assertMayRotate(node, request)
  if (exposure && !request.isForced) await assertNoneInUse(node, exposure.stolen)
  if (request.isDryRun) return { warnings: [] }
  const start = () => begin(node, request, exposure)
  return { warnings: await afterRemoval(node, { ...request, ...exposure }, start) }
}

function assertMayRotate({ cluster, liveKeyring }: Needs, { retireAfterMs = dayMs }: RotateRequest): void {
  if ((rotationOf(cluster.membership)?.phase ?? 'complete') !== 'complete')
    throw new AdminRefusal(
      'a key rotation is already running: see skein keys status, or finish it with skein keys retire',
    )
  if (keySets(liveKeyring.current).length >= maxRoutineKeySets)
    throw new AdminRefusal(`the cluster has ${maxRoutineKeySets} key sets: only --stolen and --exposed can add more`)
  if (retireAfterMs < tokenReloadMs)
    throw new AdminRefusal('--retire-after must be at least 2m, so that pods can load their new tokens')
}

function exposureOf({ cluster: { membership }, mesh }: Needs, request: RotateRequest): Exposure | undefined {
  const stolen = [...new Set(request.stolen)]
  if (stolen.length === 0 && !request.isExposed) return undefined
  const nowMs = mesh.clock.nowMs()
  const lastSeenMs = stolen.map((name) => {
    const member = membership.nodeNamed(name)
    if (membership.awaitedNamed(name) !== undefined)
      throw new AdminRefusal(
        `${name} is awaited and could be admitted again: run skein node remove ${name} --force, then use --exposed --since TIME`,
      )
    if (member === undefined)
      throw new AdminRefusal(`no node is named ${name}: if it was already removed, use --exposed --since TIME`)
    if (member.key === mesh.links.self) throw new AdminRefusal(`${name} is this node: run the command on another node`)
    if (member.role !== 'peer')
      throw new AdminRefusal(
        `${name} is an edge node and has no cluster keys: save the list from skein edge secrets, run skein node remove ${name} --drain --force, and replace those Secrets`,
      )
    const gone = membership.read<Gone>(stateKeys.goneOf(member.key))
    if (gone === undefined && request.sinceMs === undefined)
      throw new AdminRefusal(`${name} was online within the last minute: give the time of the theft with --since`)
    return (gone?.toldMs ?? nowMs) - absenceDelayMs
  })
  const sinceMs = request.sinceMs ?? Math.min(nowMs, ...lastSeenMs)
  if (sinceMs > nowMs + absenceDelayMs)
    throw new AdminRefusal('--since is in the future: give the time of the break-in')
  return {
    sinceMs: Math.min(sinceMs, nowMs),
    stolen,
    orderedOn: mesh.links.self,
    keptCertificate: request.keptCertificate,
  }
}

/** A rotation after an exposure replaces a running rotation, and takes over what that one has not done yet. */
async function begin(node: Needs, request: RotateRequest, exposure: Exposure | undefined): Promise<void> {
  const { membership } = node.cluster
  const [before, keyring] = [rotationOf(membership), node.liveKeyring.current]
  if (exposure === undefined) assertMayRotate(node, request)
  else if (before?.exposure && before.phase !== 'complete')
    exposure.sinceMs = Math.min(exposure.sinceMs, before.exposure.sinceMs)
  const rotation: Rotation = {
    format: 1,
    number: Math.max(newestKeyNumber(keyring), before?.number ?? 0) + 1,
    phase: exposure ? 'isolate' : 'spread',
    active: before?.active ?? activeKeyNumber(keyring),
    acceptedFrom: before?.acceptedFrom ?? acceptedKeySets(keyring)[0]!.number,
    startedMs: node.mesh.clock.nowMs(),
    retireAfterMs: request.retireAfterMs ?? (exposure ? tokenReloadMs : dayMs),
    isForced: exposure !== undefined,
    recoveryPublicKey: request.recoveryPublicKey ?? before?.recoveryPublicKey,
    exposure,
  }
  const isolate = (found: Exposure) => [
    ...revokeJoinTokens(membership),
    ...joinedSince(found, membership.nodes).map((key) => quarantine(key, 'joined')),
  ]
  if (!(await writeRotation(membership, before, rotation, () => (exposure ? isolate(exposure) : []))))
    throw changedMeanwhile()
}

export async function retire(node: Needs): Promise<void> {
  await assertWritable(node)
  const { membership } = node.cluster
  const rotation = rotationOf(membership)
  if (rotation === undefined && acceptedKeySets(node.liveKeyring.current).length > 1)
    throw new AdminRefusal('a restore or recovery interrupted the key rotation: run skein keys rotate again')
  if (rotation === undefined || rotation.phase === 'complete')
    throw new AdminRefusal('no key rotation is running: start one with skein keys rotate')
  if (!(await writeRotation(membership, rotation, { ...rotation, retireAfterMs: 0, isForced: true })))
    throw changedMeanwhile()
}

/** Admits the quarantined node of this name or, if there is none, a user's certificates. Returns what it admitted. */
export async function admit(node: Needs, name: string): Promise<string[]> {
  await assertWritable(node)
  const { membership } = node.cluster
  const [rotation, member, keyring] = [rotationOf(membership), membership.nodeNamed(name), node.liveKeyring.current]
  if (rotation && newestKeyNumber(keyring) < rotation.number)
    throw new AdminRefusal('the new keys do not exist yet: try again in half a minute')
  if (rotation && member && membership.isQuarantined(member.key)) {
    const changes = () => {
      const peers = [...membership.admitted, member].filter(({ role }) => role === 'peer').map(({ key }) => key)
      return [
        { key: stateKeys.quarantineOf(member.key), value: null },
        { key: stateKeys.sealedKeys, value: encodeRecord(sealKeys(keySets(keyring), peers)) },
      ]
    }
    if (!(await writeRotation(membership, rotation, rotation, changes))) throw changedMeanwhile()
    return [`node ${name}`]
  }
  const certificates = rotation ? await node.userCertificates.admit(name) : []
  if (certificates.length === 0)
    throw new AdminRefusal(`${name} is neither a quarantined node nor a suspended certificate: see skein keys status`)
  return certificates.map(({ id, name: user }) => `certificate ${id} of ${user}`)
}
