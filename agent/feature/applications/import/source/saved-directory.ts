/** The directory that `skein import save` fills: `cluster.json`, `images/ARCHITECTURE/*.tar` and `volumes/NAME`. */
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseExactJson } from '../../../../../api/object/long-number.ts'
import { readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { CommandError } from '../../../../framework/command.ts'
import { ownArchitecture } from '../../../../worker/image/sharing/manifests.ts'
import { at, type Item, keyOf, objectsOf, type SavedCluster } from '../model/item.ts'

const clusterFile = (directory: string): string => join(directory, 'cluster.json')
export const imagesDirectory = (directory: string): string => join(directory, 'images', ownArchitecture)
export const savedVolumePath = (directory: string, name: string): string => join(directory, 'volumes', name)

export function savedImages(directory: string): string[] {
  const images = imagesDirectory(directory)
  return (existsSync(images) ? readdirSync(images) : [])
    .filter((name) => name.endsWith('.tar'))
    .map((name) => join(images, name))
}

/** Whoever can change the directory decides what runs in the cluster, and where root writes. */
function assertTrusted(directory: string): void {
  const { uid, mode } = statSync(directory)
  if (uid !== process.getuid!() || mode & 0o022)
    throw new CommandError(`other users can change ${directory}: use a directory that you own, with mode 700`)
}

/** A drain deletes pods that have no controller, so the earlier save is their only record. */
function drainedPods(earlier: SavedCluster, { items }: SavedCluster): Item[] {
  const current = new Map(items.map((item) => [keyOf(item), item.object]))
  return earlier.items.filter(
    ({ type, object }) =>
      type === 'pods' &&
      !object.metadata.ownerReferences?.length &&
      !current.has(keyOf({ type, object })) &&
      current.has(`namespaces//${object.metadata.namespace}`) &&
      at(current.get(`nodes//${at(object, 'spec.nodeName')}`), 'spec.unschedulable'),
  )
}

/** Replaces an earlier save, whose drained pods it adds to `saved`. */
export async function writeSaved(directory: string, saved: SavedCluster): Promise<void> {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  assertTrusted(directory)
  const earlier = existsSync(clusterFile(directory)) ? await readSaved(directory) : saved
  if (earlier.id !== saved.id) throw new CommandError(`${directory} holds another cluster: choose a new directory`)
  saved.items.push(...drainedPods(earlier, saved))
  await writePrivateFile(clusterFile(directory), JSON.stringify(saved))
}

export async function readSaved(directory: string): Promise<SavedCluster> {
  const file = clusterFile(directory)
  if (!existsSync(file)) throw new CommandError(`${directory} holds no saved cluster: run skein import save first`)
  assertTrusted(directory)
  const text = (await readPrivateFile(file))!
  try {
    const saved = parseExactJson(text) as SavedCluster
    // These names become parts of paths.
    const names = [saved.id, ...objectsOf(saved.items, 'persistentvolumes').map(({ metadata }) => metadata.name)]
    if (saved.format === 1 && names.every((name) => /^[a-z0-9][a-z0-9.-]*$/.test(name ?? ''))) return saved
  } catch {
    // The parser's message could quote a Secret.
  }
  throw new CommandError(`${file} is damaged or from a newer release: copy it again, or save into a new directory`)
}
