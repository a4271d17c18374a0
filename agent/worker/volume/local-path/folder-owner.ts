/**
 * Which PVC a `local-path` folder was created for. It is an extended attribute of the folder, so it stays with the data through a
 * restore or `skein uninstall --data` and adds no file to it. Pods can neither read nor forge a `trusted` attribute.
 */

import { dlopen, FFIType } from 'bun:ffi'

export interface FolderOwner {
  namespace: string
  name: string
  storage?: string
  accessModes?: string[]
  storageClassName?: string
}

const { symbols: libc } = dlopen('libc.so.6', {
  getxattr: { args: ['ptr', 'ptr', 'ptr', 'u64'], returns: FFIType.i64_fast },
  setxattr: { args: ['ptr', 'ptr', 'ptr', 'u64', 'i32'], returns: 'i32' },
})

const terminated = (text: string) => Buffer.from(`${text}\0`)
const attribute = terminated('trusted.skein.pvc')

/** Undefined for a folder that is missing or does not say. */
export function readOwner(folder: string): FolderOwner | undefined {
  const value = Buffer.alloc(4096)
  const length = Number(libc.getxattr(terminated(folder), attribute, value, value.length))
  if (length <= 0) return undefined
  try {
    const owner = JSON.parse(value.toString('utf8', 0, length)) as FolderOwner
    return typeof owner.namespace === 'string' && typeof owner.name === 'string' ? owner : undefined
  } catch {
    // Somebody has edited it: the folder is then listed without an owner.
    return undefined
  }
}

/** Writes only if it differs. False if the folder is missing, or its file system has no extended attributes. */
export function writeOwner(folder: string, owner: FolderOwner): boolean {
  const text = JSON.stringify(owner)
  if (JSON.stringify(readOwner(folder)) === text) return true
  const value = Buffer.from(text)
  return libc.setxattr(terminated(folder), attribute, value, value.length, 0) === 0
}
