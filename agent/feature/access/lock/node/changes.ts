/** The changes that an administrator asks for. Each throws with advice, and then leaves the header as it was. */
import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createPrivateDirectory } from '../../../../../mesh/identity/private-file.ts'
import { parseRecoveryKey, type RecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { noRecoveryKeyReason } from '../../../../cluster/recovery-key-files.ts'
import { lockNames } from '../../../../framework/data-directory.ts'
import { removeTree } from '../disk/erase.ts'
import { fileSystemObstacle, mountedReason, spaceObstacle } from '../disk/obstacles.ts'
import { syncFileSystem } from '../disk/system-calls.ts'
import { prepareKeyFile } from '../method/key-file.ts'
import { openRecoverySlot, recoverySlot } from '../method/wrapping.ts'
import { type Method, methods, unlockerText } from '../shared/summary.ts'
import { createDiskKey, installDiskKey, keyFolder } from '../state/disk-key.ts'
import { bootFile, type Header, type Slot } from '../state/header.ts'
import { mountedFolders, uncoveredPlaces } from './coverage.ts'
import { type Candidate, candidatesFor, enrol, idOf, noHolderReason } from './enrolment.ts'
import type { LockContext } from './needs.ts'
import { currentRecoveryKey } from './recovery-key.ts'

export interface Choice {
  methods: string[]
  keyFile?: string
}

export const convertibleDirectories = (root: string): string[] =>
  uncoveredPlaces(root).flatMap(({ path, obstacle }) => (obstacle === undefined ? [path] : []))

export interface KeyedHeader {
  header: Header
  diskKey: Buffer
}

export async function createLock(context: LockContext, recoveryText: string): Promise<KeyedHeader> {
  const { root } = context
  const recoveryKey = parseRecoveryKey(recoveryText)
  const obstacle = fileSystemObstacle(root) ?? mountedFolders(root).map(mountedReason)[0] ?? (await spaceObstacle(root))
  if (obstacle !== undefined) throw new Error(obstacle)
  return createKey(context, recoveryKey, keyFolder(root))
}

/** A new disk key in `folder`, and a header whose recovery slot has passed a trial. The header is not written yet. */
export async function createKey(context: LockContext, recoveryKey: RecoveryKey, folder: string): Promise<KeyedHeader> {
  const { root, assignment, mesh } = context
  const current = await currentRecoveryKey(context)
  if (current === undefined)
    throw new Error('no full peer confirms the recovery key: try again when this node is connected')
  if (current.publicKey === undefined) throw new Error(noRecoveryKeyReason)
  if (current.publicKey !== recoveryKey.publicKey)
    throw new Error('this is not the current recovery key of this cluster')
  const diskKey = createDiskKey()
  const recovery = recoverySlot(current.publicKey, current.keyNumber, diskKey)
  await createPrivateDirectory(bootFile(root, ''))
  await removeTree(folder)
  const keyId = await installDiskKey(root, openRecoverySlot(recovery, recoveryKey), folder)
  syncFileSystem(root)
  const names = { node: assignment.nodeName, cluster: assignment.clusterName, nodeKey: mesh.links.self }
  const bootSeed = randomBytes(32).toString('hex')
  return {
    diskKey,
    header: { format: 1, ...names, keyId, bootSeed, recovery, methods: [], slots: [], directories: [] },
  }
}

/** Each method needs at least one slot that passes its trial. */
export async function withMethods(
  context: LockContext,
  header: Header,
  diskKey: Buffer,
  choice: Choice,
): Promise<Header> {
  const { root } = context
  const slots = new Map(header.slots.map((slot) => [idOf(slot), slot]))
  const chosen = choice.methods as Method[]
  // Adding `file` again accepts a new file at the same path.
  const reusable = { ...header, slots: header.slots.filter(({ method }) => method !== 'file') }
  for (const method of chosen) {
    if (!methods.includes(method)) throw new Error(`this node does not know the method ${method}`)
    if (method === 'file')
      await prepareKeyFile(choice.keyFile!, [root, ...header.directories, ...convertibleDirectories(root)])
    const candidates = candidatesFor(context, method, header.slots, choice.keyFile)
    if (candidates.length === 0) throw new Error(`${noHolderReason(method)}: choose another method than ${method}`)
    for (const slot of await enrolAny(context, { header: reusable, diskKey }, candidates)) slots.set(idOf(slot), slot)
  }
  return { ...header, methods: [...new Set([...header.methods, ...chosen])], slots: [...slots.values()] }
}

/** Returns the slots that pass their trial. Throws if there is none. */
export async function enrolAny(
  context: LockContext,
  { header, diskKey }: KeyedHeader,
  candidates: readonly Candidate[],
): Promise<Slot[]> {
  const results = await Promise.allSettled(candidates.map((one) => enrol(context, header, diskKey, one)))
  const failures = results.flatMap((result, index) =>
    result.status === 'rejected' ? [`${unlockerText(candidates[index]!)}: ${result.reason.message}`] : [],
  )
  if (failures.length === results.length) throw new Error(`the trial unlock failed: ${failures.join('; ')}`)
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
}

/** Marks directories of volumes for conversion at the next start. */
export async function withDirectories(header: Header, directories: readonly string[]): Promise<Header> {
  for (const directory of directories) {
    const obstacle = await spaceObstacle(directory)
    if (obstacle !== undefined) throw new Error(obstacle)
  }
  for (const directory of directories) {
    await mkdir(join(directory, lockNames.partial), { recursive: true, mode: 0o700 })
    syncFileSystem(directory)
  }
  return { ...header, directories: [...new Set([...header.directories, ...directories])] }
}
