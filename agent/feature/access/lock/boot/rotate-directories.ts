/** The part of a rotation of the disk key that a start performs: see DESIGN.md. */
import { isLocked } from '../../../../framework/data-directory.ts'
import { addKey, encryptionOf, removeKey } from '../../../../worker/host/fscrypt.ts'
import { unmount } from '../../../../worker/host/mount.ts'
import { isMarked } from '../../../../worker/volume/local-path/node-path.ts'
import { reencryptCopy } from '../disk/conversion.ts'
import { isOpen, mountEncrypted } from '../disk/mounting.ts'
import { assertUnused } from '../disk/obstacles.ts'
import { type Header, writeHeader } from '../state/header.ts'
import { recordOutcome } from '../state/outcome.ts'
import { writeVolumeSlot } from '../state/volume-slot.ts'
import { convert, type Opening, progressOf } from './open-directories.ts'

type ChangeMount = (change: () => void) => Promise<void>

/** Copies each open directory that has an earlier key. A directory that fails keeps its data and its key, and is reported. */
export async function rotateDirectories(header: Header, opening: Opening, changeMount: ChangeMount): Promise<void> {
  const { root, log, previousKeys = [] } = opening
  const failures: string[] = []
  const directories = [root, ...header.directories].filter((path) => path === root || isOpen(path) || !isMarked(path))
  for (const directory of directories) {
    const obstacle = await rotateDirectory(directory, header, opening, changeMount)
    if (obstacle !== undefined) failures.push(`${directory} keeps its previous disk key and its data: ${obstacle}`)
  }
  if (failures.length > 0) {
    const reason = `${failures.join('; ')}; then run skein lock rotate again`
    log.error(reason)
    await recordOutcome(root, 'failure', reason)
  }
  try {
    const { isRotating: _, previousKeys: wrapped, ...rest } = header
    const isComplete = failures.length === 0 && header.directories.every(isOpen)
    await writeHeader(root, isComplete ? rest : { ...rest, previousKeys: wrapped })
    if (!isComplete) return
    for (const directory of directories) for (const key of previousKeys) removeKey(directory, addKey(directory, key))
  } catch (error) {
    // A full disk must not stop the node.
    log.warn('the previous disk key stays until the next start', { error: (error as Error).message })
  }
}

/** Returns the reason if the directory keeps an earlier key. */
async function rotateDirectory(
  directory: string,
  header: Header,
  opening: Opening,
  changeMount: ChangeMount,
): Promise<string | undefined> {
  const { root, key, previousKeys = [], signal } = opening
  if (!isOpen(directory)) return 'its disk is missing: mount it'
  const { keyId } = encryptionOf(directory)
  if (keyId === header.keyId) return undefined
  if (!previousKeys.some((one) => addKey(directory, one) === keyId)) return 'it belongs to another node: unmount it'
  let obstacle: string | undefined
  try {
    // A power cut may have left the second copy of the header without the new key.
    await writeHeader(root, header)
    await opening.stopPods?.()
    // After the unmount, open files no longer have this path.
    assertUnused(directory)
    await changeMount(() => unmount(directory))
    await reencryptCopy(directory, key, progressOf(directory, opening), async (copy) => {
      if (directory !== root) await writeVolumeSlot(copy, header.recovery)
    })
  } catch (error) {
    signal.throwIfAborted()
    obstacle = (error as Error).message
  }
  if (isOpen(directory)) return obstacle
  if (!isLocked(directory))
    throw new Error(`${directory} was not unlocked here: start the node where its disk is mounted`)
  await convert(directory, opening)
  await changeMount(() => mountEncrypted(directory, key, previousKeys))
  return encryptionOf(directory).keyId === header.keyId ? undefined : obstacle
}
