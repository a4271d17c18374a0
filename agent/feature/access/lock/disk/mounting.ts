/** Shows the encrypted data under the path that it had before. All paths are resolved. */
import { closeSync, existsSync, mkdirSync, openSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isMountPoint } from '../../../../../mesh/removal/mount-id.ts'
import { lockNames } from '../../../../framework/data-directory.ts'
import { addKey, encryptionOf } from '../../../../worker/host/fscrypt.ts'
import { mount, mountFlags, mountsBelow, oPath, unmount } from '../../../../worker/host/mount.ts'

export const isOpen = (directory: string): boolean =>
  isMountPoint(directory) && encryptionOf(directory).keyId !== undefined

export function mountEncrypted(directory: string, key: Uint8Array, previousKeys: readonly Uint8Array[] = []): void {
  const encrypted = join(directory, lockNames.encrypted)
  if (![key, ...previousKeys].some((one) => addKey(directory, one) === encryptionOf(encrypted).keyId))
    throw new Error(`${encrypted} is not encrypted with the key of this node`)
  // A disk that was mounted inside at boot would be hidden, and its volumes would look empty.
  const mounts = mountsBelow([directory]).filter((path, _, all) => !all.some((other) => path.startsWith(`${other}/`)))
  const carried = [...new Set([...mounts, join(directory, lockNames.boot)])].filter((path) => existsSync(path))
  const descriptors = carried.map((path) => openSync(path, oPath))
  try {
    mount(encrypted, directory, '', mountFlags.bind)
    // In a peer group of its own. Otherwise every mount of a pod would appear a second time in the covered directory.
    mount('', directory, '', mountFlags.private)
    mount('', directory, '', mountFlags.shared)
    for (const [index, path] of carried.entries()) {
      mkdirSync(path, { recursive: true, mode: 0o700 })
      mount(`/proc/self/fd/${descriptors[index]}`, path, '', mountFlags.bind | mountFlags.recursive)
    }
  } finally {
    for (const descriptor of descriptors) closeSync(descriptor)
  }
}

/** Undoes a `mountEncrypted` of the data directory whose process was killed before the last mount. */
export function undoPartialMount(root: string): void {
  const boot = join(root, lockNames.boot)
  if (isOpen(root) && readdirSync(boot).length === 0 && !isMountPoint(boot)) unmount(root)
}
