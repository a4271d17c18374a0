/** What people are told about the `local-path` folders of a node. Pure. */

import type { FolderOwner } from './folder-owner.ts'

/** A line of `skein volumes list`. */
export interface VolumeFolder {
  name: string
  path: string
  /** `orphaned`: no PV refers to the folder. `missing`: a bound PV refers to it, and it does not exist. */
  state: 'used' | 'orphaned' | 'missing'
  /** The PV that refers to it. */
  volume?: string
  owner?: FolderOwner
}

const mostNamed = 5

export function folderWarnings(folders: readonly VolumeFolder[], directory: string): string[] {
  const remark = (wanted: VolumeFolder['state'], sentence: (list: string) => string) => {
    const names = folders
      .filter(({ state }) => state === wanted)
      .map(({ name, owner }) => `${name} (${owner ? `PVC ${owner.namespace}/${owner.name}` : 'PVC unknown'})`)
    const more = names.length > mostNamed ? ` and ${names.length - mostNamed} more` : ''
    return names.length === 0 ? [] : [sentence(names.slice(0, mostNamed).join(', ') + more)]
  }
  return [
    ...remark(
      'orphaned',
      (list) =>
        `no PV refers to these volume folders in ${directory}: ${list}. To get one back, run skein volumes manifest FOLDER | kubectl create -f -; delete a folder that you no longer need`,
    ),
    ...remark('missing', (list) => `these volume folders are missing in ${directory}: ${list}. ${missingFolderAdvice}`),
  ]
}

export const missingFolderAdvice =
  'Check that the disk is mounted. Do not delete the PVC unless you are sure that the data is lost'
