/** The command's access to the Skein node on this machine. */
import { realpathSync, statSync } from 'node:fs'
import { open, unlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { maxRequestBytes } from '../../../../framework/admin-api/wire.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { CommandError } from '../../../../framework/command.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { readImageArchive } from '../../../../worker/oci/archive.ts'
import { importImagesCall, listImagesCall } from '../../../../worker/rpc.ts'
import { assertFitForFirstUse } from '../../../../worker/volume/local-path/first-use.ts'
import { isMarked, markerOf } from '../../../../worker/volume/local-path/node-path.ts'
import { Api } from '../model/api.ts'
import { importRequestCall } from '../model/rpc.ts'
import { savedImages } from '../source/saved-directory.ts'

export function nodeApi(flags: RunningNodeFlags): Api {
  return new Api(async (method, path, body) => {
    // Quoting can double the size.
    if (!body || Buffer.byteLength(body) < maxRequestBytes / 3)
      return askNode(flags, importRequestCall, { method, path, body })
    const name = join(dataDirectoryAt(resolve(flags.dataDir)).run, `import-${crypto.randomUUID()}`)
    await using file = await open(name, 'wx+', 0o600)
    await unlink(name)
    await file.writeFile(body)
    return await askNode(flags, importRequestCall, { method, path, bodyFile: `/proc/${process.pid}/fd/${file.fd}` })
  })
}

/** A name that the node already has keeps its image, which may be newer. */
export async function loadImages(
  flags: RunningNodeFlags,
  directory: string,
  report: (line: string) => void,
): Promise<void> {
  const files = savedImages(directory)
  if (files.length === 0) return
  const present = (await askNode(flags, listImagesCall)).images.flatMap(({ tags, digests }) => [...tags, ...digests])
  for (const file of files) {
    try {
      if ((await readImageArchive(file)).every(({ name }) => present.includes(name))) continue
      for (const name of (await askNode(flags, importImagesCall, { file })).images) report(`loaded the image ${name}`)
    } catch (error) {
      throw new CommandError(
        `cannot load an image (${(error as Error).message}): copy ${file} again, or delete it so that Skein pulls the image`,
      )
    }
  }
}

/** Checks `--volume-dir` as the node checks a StorageClass's `nodePath`, and returns its real path. */
export function checkedVolumeDirectory(path: string, { dataDir }: RunningNodeFlags): string {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory())
    throw new CommandError(`--volume-dir ${path}: create this directory first`)
  const directory = realpathSync(path)
  // Uninstalling k3s deletes its directory.
  if (
    directory === '/' ||
    [realpathSync(dataDir), '/var/lib/rancher'].some((other) => `${directory}/`.startsWith(`${other}/`))
  )
    throw new CommandError(`--volume-dir ${path}: choose a directory of its own, outside those of Skein and k3s`)
  if (!isMarked(directory)) assertFitForFirstUse(directory)
  return directory
}

export const markVolumeDirectory = (directory: string): Promise<void> =>
  writeFile(markerOf(directory), '', { flag: 'a' })
