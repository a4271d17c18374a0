import { realpathSync } from 'node:fs'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { isLocked } from '../../../../framework/data-directory.ts'
import { assertNoneRuns } from '../../../../framework/status.ts'
import { isMarked } from '../../../../worker/volume/local-path/node-path.ts'
import { isOpen, mountEncrypted, undoPartialMount } from '../disk/mounting.ts'
import { serveNeighbours } from '../method/neighbour.ts'
import { previousKeysOf } from '../method/wrapping.ts'
import { isClearCopy, readDiskKey, settleKeyFolder } from '../state/disk-key.ts'
import { bootFile, hasHeader, readHeader } from '../state/header.ts'
import { HeldShares, neighbourSharesFile } from '../state/held-shares.ts'
import { awaitDiskKey } from './await-key.ts'
import { BootStatus } from './boot-status.ts'
import { abandonLock, convert, type Opening, openVolumeDirectories } from './open-directories.ts'
import { rotateDirectories } from './rotate-directories.ts'

export interface BootOptions {
  log: Logger
  signal: AbortSignal
  /** Stops the pods and releases their mounts, before a conversion. */
  stopPods(): Promise<void>
  /** Called once if unlocking or converting takes long. */
  delayed(): void
}

const patienceMs = 30_000

export async function boot(directory: DataDirectory, options: BootOptions): Promise<void> {
  const { signal } = options
  const log = options.log.child('lock')
  const root = realpathSync(directory.root)
  await assertNoneRuns(directory.statusSocket)
  undoPartialMount(root)
  if (!hasHeader(root) && !isLocked(root)) return
  const header = await readHeader(root)
  using exclusive = tryLockDirectory(bootFile(root, ''))
  if (exclusive === undefined) throw new Error(`another process is unlocking ${root}: wait for it`)
  if (isClearCopy(root)) {
    // Abandoning the lock would delete the only key of those volumes.
    const dependent = header.directories.find((path) => !isMarked(path) || isOpen(path))
    if (dependent !== undefined) {
      throw new Error(
        `${root} is an unencrypted copy of a data directory whose key also encrypts ${dependent}: use the original, or clone its whole disk`,
      )
    }
    return abandonLock(root, `${root} is a copy of an encrypted data directory, and the copy is not encrypted`)
  }
  await settleKeyFolder(root, header.keyId)
  const shares = await HeldShares.open(neighbourSharesFile(root), log)
  await using _neighbours = shares.all.length > 0 ? serveNeighbours((key) => shares.byBootKey(key), log) : undefined
  await using status = new BootStatus(directory, header, log)
  using _timer = setTimeout(options.delayed, patienceMs)
  status.listen()
  const key =
    (await readDiskKey(root, header.keyId)) ??
    (await awaitDiskKey(root, header, { signal, log, failed: (slot, reason) => status.failed(slot, reason) }))
  let stopped: Promise<void> | undefined
  const stopPods = () => {
    if (stopped === undefined) status.step('stopping pods')
    stopped ??= options.stopPods()
    return stopped
  }
  const previousKeys = previousKeysOf(header, key)
  const step = (text: string) => status.step(text)
  const opening: Opening = { root, key, previousKeys, log, signal, stopPods, wipes: header.wipes, step }
  // The mount of the data directory covers the socket.
  const changeMount = async (change: () => void) => {
    await status[Symbol.asyncDispose]()
    change()
    status.listen()
  }
  if (!isOpen(root)) {
    if (!(await convert(root, opening))) return
    await changeMount(() => mountEncrypted(root, key, previousKeys))
  }
  await openVolumeDirectories(header.directories, opening)
  if (header.isRotating) await rotateDirectories(header, opening, changeMount)
}
