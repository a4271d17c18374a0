import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { writeAtomically } from '../../../../../mesh/file/atomic-file.ts'
import { DirectoryLock } from '../../../../../mesh/hypercore-store/engine/directory-lock.ts'
import { type Keyring, nextGeneration, parseKeyring } from '../../../../../mesh/identity/keyring.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { createPrivateDirectory, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { decryptWith, parseRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { FormerMembers } from '../../../../../mesh/identity/rejoin/former-member.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { writeJoinedDht } from '../../../../../mesh/node/known-peers.ts'
import { decodeHeader, type ImageHeader } from '../../../../../mesh/store/image/image.ts'
import { decodeImage, encodeImage, type Section } from '../../../../../mesh/store/image/image-file.ts'
import { importImage } from '../../../../../mesh/store/image/import-image.ts'
import type { ReplicatedStore } from '../../../../../mesh/store/replicated/replicated.ts'
import { type Dht, formatDht } from '../../../../../mesh/swarm/dht-choice.ts'
import { firstNodeNumber } from '../../../../cluster/assignment/cluster-addresses.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import { withoutFenceMarks } from '../../../../cluster/recovery/fence-marks.ts'
import { activateNextState, prepareNextState } from '../../../../cluster/recovery/next-state.ts'
import { assertUnlocked, type DataDirectory, dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { release } from '../../../../framework/release.ts'
import { backupSecrets, settingsNamespace } from '../../../../framework/settings.ts'
import { assertNoneRuns } from '../../../../framework/status.ts'
import { type DecryptionKey, decryptSnapshot, encryptSnapshot, isEncrypted } from './encryption.ts'

export interface SnapshotSources {
  store: ReplicatedStore
  liveKeyring: LiveKeyring
  assignment: NodeAssignment
  /** Without it, the snapshot has no choice of DHT. */
  mesh?: { meshOptions: { dht?: Dht } }
}

/** The keyring in a snapshot, as JSON. In earlier releases, `skein backup save` encrypted only the keyring, as `sealed`. */
type KeyringSection = { format: 1; sealed: string } | { format: 1; plain: Keyring }

/** Streams an unencrypted snapshot of the current state, with the keyring. */
export function snapshotImage(sources: SnapshotSources): AsyncGenerator<Uint8Array> {
  return encodeImage(sections(sources))
}

/** Streams a snapshot that the recovery key or a node's keyring decrypts. */
export function encryptedSnapshot(sources: SnapshotSources): AsyncGenerator<Uint8Array> {
  return encryptSnapshot(snapshotImage(sources), sources.liveKeyring.current)
}

async function* sections(sources: SnapshotSources): AsyncGenerator<Section> {
  const { store, liveKeyring, assignment, mesh } = sources
  const { clusterName, clusterDomain, clusterCidr, serviceCidr, nodeCidr } = assignment
  const settings = {
    clusterName,
    clusterDomain,
    clusterCidr,
    serviceCidr,
    nodeCidr,
    ...(assignment.secondary && { secondaryRanges: JSON.stringify(assignment.secondary) }),
    ...(mesh?.meshOptions.dht && { dht: formatDht(mesh.meshOptions.dht) }),
  }
  const about = { ...settings, generation: liveKeyring.current.operations.generation, release: release.version }
  for await (const section of store.image(false, about)) {
    yield section
    if (section.kind !== 'header') continue
    // Read after the state was fixed, so that it has every key that the state uses.
    const content: KeyringSection = { format: 1, plain: liveKeyring.current }
    yield { kind: 'keyring', payload: Buffer.from(JSON.stringify(content)) }
  }
}

/** Writes the stream atomically and durably to a file that only its owner can read. Returns the size. */
export async function writeSnapshot(chunks: AsyncIterable<Uint8Array>, file: string): Promise<number> {
  let sizeBytes = 0
  await writeAtomically(file, async (handle) => {
    for await (const chunk of chunks) {
      await handle.writeFile(chunk)
      sizeBytes += chunk.byteLength
    }
  })
  return sizeBytes
}

/** Saves the current state in the format of scheduled snapshots, which a cluster without a recovery key can write too. */
export function saveEncryptedSnapshot(sources: SnapshotSources, file: string): Promise<number> {
  return writeSnapshot(encryptedSnapshot(sources), file)
}

export interface RestoreOptions {
  file: string
  /** Reads an encrypted snapshot from a destination, in which case `file` is only its name. Called twice. */
  read?(): AsyncIterable<Uint8Array>
  dataDirectory: string
  nodeName: string
  /** The text of the recovery key, needed for anything encrypted. See `decryptionKeyOf`. */
  recoveryKey?: string
  /** A practice cluster gets no lineage, so none of its nodes serves or admits former members. */
  isPractice?: boolean
  /** The restored cluster may write to the backup destinations in the snapshot's settings. */
  takesOver?: boolean
  logger: Logger
}

/** The result of a restore. */
export interface Restored {
  assignment: NodeAssignment
  revision: number
  generation: number
}

/**
 * Creates the data directory of a cluster's first node from a snapshot, with a new log generation and no members.
 * The snapshot's members are awaited.
 * Throws, and changes nothing, if the directory is in use or the file or key is wrong.
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<Restored> {
  const { nodeName, logger } = options
  const directory = dataDirectoryAt(options.dataDirectory)
  assertUnlocked(directory.root)
  const finished = await activateNextState(directory, logger)
  if (finished !== undefined) {
    const { clusterName } = finished.assignment
    throw new Error(
      `an interrupted restore into ${directory.root} has now been completed: start the node (cluster ${clusterName}), or choose an empty --data-dir`,
    )
  }
  await assertNoNode(directory)
  const { header, keyring } = await readSecrets(options)
  const assignment = placeOf(header, nodeName)
  for (const path of [directory.root, dirname(directory.view)]) await createPrivateDirectory(path)
  const lock = await DirectoryLock.take(dirname(directory.view))
  try {
    const next = { assignment, keyring: nextGeneration(keyring) }
    next.keyring.operations.isPractice = options.isPractice || undefined
    if (options.isPractice) next.keyring.operations.lineageSeed = undefined
    await prepareNextState(directory, next, async (viewFile) => {
      const former = new FormerMembers()
      const rewrite = withoutFenceMarks(former.rewrite(nodeName))
      const drops = (key: string, value: Uint8Array) => {
        if (!options.isPractice && !options.takesOver) refuseDestination(key)
        return rewrite.drops(key, value)
      }
      await importImage(imageOf(options), { viewFile, logger, as: 'anew', ...rewrite, drops })
      assignment.nodeNumber = former.numberOf(nodeName)
      // A node may have started while the snapshot was read.
      await assertNoNode(directory)
      await writeJoinedDht(directory.joinedDht, header.about.dht?.toString())
      // Before the state exists, so that an interrupted practice cannot become the real cluster.
      if (options.isPractice) await writePrivateFile(directory.practice, '')
      else await rm(directory.practice, { force: true })
      return header
    })
    await activateNextState(directory, logger)
    return { assignment, revision: header.position.revision, generation: next.keyring.operations.generation }
  } finally {
    await lock.release()
  }
}

/** Every destination in the cluster's settings has such a Secret. A test would displace the real cluster's backups there. */
function refuseDestination(key: string): void {
  if (!key.startsWith(`registry/core/secrets/${settingsNamespace}/${backupSecrets.prefix}`)) return
  throw new Error(
    'the settings in this backup name destinations, where the restored cluster would write and delete backups: add --take-over if it replaces the old cluster, or --practice for a test',
  )
}

async function assertNoNode(directory: DataDirectory): Promise<void> {
  for (const path of [directory.keyring, directory.assignment]) {
    if (existsSync(path))
      throw new Error(
        `${directory.root} already belongs to a node: choose an empty --data-dir, or run skein uninstall --state first, which keeps its volumes and images`,
      )
  }
  await assertNoneRuns(directory.statusSocket)
}

/** Parses a recovery key, or a node's keyring for a cluster that was created without a recovery key. */
export function decryptionKeyOf(key: string | undefined): DecryptionKey {
  if (key === undefined) throw new Error('backups are encrypted: give --recovery-key-file FILE')
  return key.trim().startsWith('{')
    ? parseKeyring('the file of --recovery-key-file', key.trim())
    : parseRecoveryKey(key)
}

async function* imageOf({ file, read, recoveryKey }: RestoreOptions): AsyncGenerator<Uint8Array> {
  const isOpen = read === undefined && !isEncrypted(await Bun.file(file).slice(0, 8).bytes())
  const bytes = read?.() ?? Bun.file(file).stream()
  yield* isOpen ? bytes : decryptSnapshot(bytes, decryptionKeyOf(recoveryKey))
}

/** Reads the whole file, because only the checksum at its end shows that it is intact. */
async function readSecrets(options: RestoreOptions): Promise<{ header: ImageHeader; keyring: Keyring }> {
  const { file, recoveryKey: key } = options
  let first: Section | undefined
  let secrets: Section | undefined
  for await (const section of decodeImage(imageOf(options))) {
    first ??= section
    if (section.kind === 'keyring') secrets = section
  }
  if (first === undefined || secrets === undefined)
    throw new Error(`${file} has no keyring: it is not a cluster backup`)
  return { header: decodeHeader(first), keyring: keyringOf(secrets, key) }
}

function keyringOf({ payload }: Section, key: string | undefined): Keyring {
  const content = JSON.parse(Buffer.from(payload).toString()) as KeyringSection
  if ('plain' in content) return content.plain
  if (key === undefined) throw new Error('the keyring in this backup is encrypted: give --recovery-key-file FILE')
  return JSON.parse(Buffer.from(decryptWith(parseRecoveryKey(key), Buffer.from(content.sealed, 'base64'))).toString())
}

function placeOf({ about }: ImageHeader, nodeName: string): NodeAssignment {
  const text = (name: string) => {
    const value = about[name]
    if (typeof value !== 'string') throw new Error(`the backup does not contain its cluster's ${name}`)
    return value
  }
  return {
    format: 1,
    clusterName: text('clusterName'),
    clusterDomain: text('clusterDomain'),
    clusterCidr: text('clusterCidr'),
    serviceCidr: text('serviceCidr'),
    nodeCidr: text('nodeCidr'),
    ...(about.secondaryRanges !== undefined && { secondary: JSON.parse(text('secondaryRanges')) }),
    nodeName,
    nodeNumber: firstNodeNumber,
    isFounder: true,
  }
}
