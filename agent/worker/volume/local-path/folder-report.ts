/** What people are told about the `local-path` folders of a node. Pure. */

import { dirname } from 'node:path'
import type { Warning } from '../../../framework/warning.ts'
import type { FolderOwner } from './folder-owner.ts'
import { volumeFoldersMissing, volumeFoldersOrphaned } from './warnings.ts'

/** A line of `skein volumes list`. */
export interface VolumeFolder {
  name: string
  path: string
  /** `orphaned`: no PV refers to the folder. `missing`: a bound PV refers to it, and it does not exist. */
  state: 'used' | 'orphaned' | 'missing'
  /** The PV that refers to it. */
  volume?: string
  owner?: FolderOwner
  /** An orphan whose PV names another node. `skein volumes promote` points the PV at this folder. */
  hasPvElsewhere?: boolean
}

/** The folder of a bound PV. */
export interface ClaimedFolder {
  path: string
  namespace: string
  claim: string
  sizeBytes: number
}

const mostNamed = 5

export function folderWarnings(folders: readonly VolumeFolder[]): Warning[] {
  const warn = (wanted: VolumeFolder['state'], raise: (directory: string, list: string) => Warning) => {
    const found = folders.filter(({ state }) => state === wanted)
    const directory = [...new Set(found.map(({ path }) => dirname(path)))].join(' and ')
    const names = found.map(
      ({ name, owner, hasPvElsewhere }) =>
        `${name} (${owner ? `PVC ${owner.namespace}/${owner.name}` : 'PVC unknown'}${hasPvElsewhere ? '; its PV names another node, which skein volumes promote changes' : ''})`,
    )
    const more = names.length > mostNamed ? ` and ${names.length - mostNamed} more` : ''
    return names.length === 0 ? [] : [raise(directory, names.slice(0, mostNamed).join(', ') + more)]
  }
  return [...warn('orphaned', volumeFoldersOrphaned), ...warn('missing', volumeFoldersMissing)]
}
