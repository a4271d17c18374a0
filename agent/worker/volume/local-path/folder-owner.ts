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
const attribute = (label: string) => terminated(`trusted.skein.${label}`)

/** Empty if the folder is missing, or lacks the label. */
export function readLabel(folder: string, label: string): string {
  const value = Buffer.alloc(4096)
  const length = Number(libc.getxattr(terminated(folder), attribute(label), value, value.length))
  return value.toString('utf8', 0, Math.max(0, length))
}

/** Writes only if it differs. False if the folder is missing, or its file system has no extended attributes. */
export function writeLabel(folder: string, label: string, text: string): boolean {
  if (readLabel(folder, label) === text) return true
  const value = Buffer.from(text)
  return libc.setxattr(terminated(folder), attribute(label), value, value.length, 0) === 0
}

/** Undefined for a folder that is missing or does not say. */
export function readOwner(folder: string): FolderOwner | undefined {
  try {
    const owner = JSON.parse(readLabel(folder, 'pvc') || '{}') as FolderOwner
    return typeof owner.namespace === 'string' && typeof owner.name === 'string' ? owner : undefined
  } catch {
    // Somebody has edited it: the folder is then listed without an owner.
    return undefined
  }
}

export function writeOwner(folder: string, owner: FolderOwner): boolean {
  return writeLabel(folder, 'pvc', JSON.stringify(owner))
}
