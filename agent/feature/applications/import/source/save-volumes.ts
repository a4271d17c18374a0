import { existsSync, readdirSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { bytesText } from '../../../data/volumes/index.ts'
import { copyAtRest, progressReporter, stagingPath } from '../data/copy.ts'
import type { NodeVolume } from '../model/volume.ts'
import { savedVolumePath } from './saved-directory.ts'

/** Lets the other server notice a transfer that was cut short or lost the owners. */
export const fingerprintFile = (savedPath: string): string => `${savedPath}.fingerprint`

/** Where this machine has a volume's data. An empty directory, such as a bare mount point, does not count against a saved copy. */
export function dataPathOf({ name, path }: NodeVolume, directory: string): string | undefined {
  const present = [path, savedVolumePath(directory, name)].filter(existsSync)
  return present.find((one) => readdirSync(one).length > 0) ?? present[0]
}

/** Copies the volumes that are on this machine into the directory, and returns their names. */
export async function saveVolumes(
  volumes: readonly NodeVolume[],
  directory: string,
  report: (line: string) => void,
): Promise<string[]> {
  const here = volumes.filter((volume) => volume.isCopied && dataPathOf(volume, directory) === volume.path)
  for (const { name, claim, path } of here) {
    const target = savedVolumePath(directory, name)
    await mkdir(dirname(target), { recursive: true, mode: 0o700 })
    if (existsSync(target)) await rename(target, stagingPath(target))
    const { fingerprint, sizeBytes } = await copyAtRest(path, target, progressReporter(report))
    await writePrivateFile(fingerprintFile(target), fingerprint)
    report(`saved the volume ${claim || name}, ${bytesText(sizeBytes)}`)
  }
  return here.map(({ name }) => name)
}
