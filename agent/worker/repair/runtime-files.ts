/** The layout of containerd's root directory, which is not part of its API, and how to tell that its databases are damaged. */
import { closeSync, existsSync, openSync, readFileSync, readSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { listDirectory } from '../host/list-directory.ts'
import { findBoltDamage } from './bolt-file.ts'

export const blobsOf = (root: string): string => join(root, 'io.containerd.content.v1.content', 'blobs')

export function blobFile(root: string, digest: string): string {
  if (!/^sha(?:256|384|512):[0-9a-f]{64,128}$/.test(digest)) throw new Error('an image has an invalid digest')
  return join(blobsOf(root), ...digest.split(':'))
}

/** The directories with the unpacked layers and the containers' own files. */
export const snapshottersOf = (root: string): string[] =>
  ['overlayfs', 'native'].map((name) => join(root, `io.containerd.snapshotter.v1.${name}`))

function damageOf(database: string, described: string): string | undefined {
  // containerd would create an empty database, and then delete everything that the lost one described.
  if (!statSync(database, { throwIfNoEntry: false })?.size)
    return listDirectory(described).length > 0 ? `${database} is missing or empty` : undefined
  const file = openSync(database, 'r')
  try {
    const damage = findBoltDamage((offset, length) => {
      const buffer = Buffer.allocUnsafe(length)
      return buffer.subarray(0, readSync(file, buffer, 0, length, offset))
    })
    return damage && `${database} is damaged (${damage})`
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EIO') return `${database} cannot be read`
    throw error
  } finally {
    closeSync(file)
  }
}

/** A sentence that names a damaged database. containerd must not be running. */
export function findDatabaseDamage(root: string): string | undefined {
  return [
    damageOf(join(root, 'io.containerd.metadata.v1.bolt', 'meta.db'), join(blobsOf(root), 'sha256')),
    ...snapshottersOf(root).map((folder) => damageOf(join(folder, 'metadata.db'), join(folder, 'snapshots'))),
  ].find(Boolean)
}

/** With a malformed ID, containerd fails every status request. It creates a missing one. */
export function removeDamagedServerId(root: string): void {
  const file = join(root, 'io.containerd.grpc.v1.introspection', 'uuid')
  if (existsSync(file) && !/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(readFileSync(file, 'latin1')))
    rmSync(file)
}

/** Whether containerd has exited with this output because of what its database contains. A full disk or a wrong setting is no damage. */
export function reportsDamage(output: string): boolean {
  const has = (text: string): boolean => output.includes(text)
  if (has('panic: ')) return has('go.etcd.io/bbolt')
  return has('failed to recover state') && ['failed to reserve', 'unmarshal', 'proto:'].some(has)
}
