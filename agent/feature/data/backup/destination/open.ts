import type { PaceFor } from '../../../../framework/bulk/bulk-transfers.ts'
import type { Address } from './address.ts'
import { readCredentials } from './credentials.ts'
import type { Destination } from './destination.ts'
import { folderAt } from './folder.ts'

/** Opens a destination for as long as `work` takes. */
export async function withDestination<T>(
  address: Address,
  credentialsFile: string | undefined,
  work: (destination: Destination) => Promise<T>,
  paceFor?: PaceFor,
): Promise<T> {
  const destination = await openDestination(address, credentialsFile, paceFor)
  try {
    return await work(destination)
  } finally {
    destination.close?.()
  }
}

/** The caller closes it. */
export async function openDestination(
  address: Address,
  credentialsFile: string | undefined,
  paceFor?: PaceFor,
): Promise<Destination> {
  const destination = await connect(address, credentialsFile, paceFor)
  const refuse = () => Promise.reject(new Error('this is a practice cluster, which only reads its destinations'))
  return address.isReadOnly ? { ...destination, write: refuse, remove: refuse } : destination
}

async function connect(address: Address, credentialsFile: string | undefined, paceFor?: PaceFor): Promise<Destination> {
  if (address.kind === 'folder') return folderAt(address.path)
  const credentials = address.credentials?.() ?? (await readCredentials(credentialsFile))
  if (address.kind === 's3') return (await import('./s3.ts')).bucketAt(address, credentials, paceFor)
  const server = await (await import('./sftp.ts')).sftpAt(address, credentials)
  const pace = paceFor?.(address.host)
  if (!pace) return server
  return {
    ...server,
    read: (name, range) => pace('download', server.read(name, range)),
    write: (name, chunks) => server.write(name, pace('upload', chunks)),
  }
}
