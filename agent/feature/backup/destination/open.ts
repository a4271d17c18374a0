import type { Address } from './address.ts'
import { readCredentials } from './credentials.ts'
import type { Destination } from './destination.ts'
import { folderAt } from './folder.ts'

/** Opens a destination for as long as `work` takes. */
export async function withDestination<T>(
  address: Address,
  credentialsFile: string | undefined,
  work: (destination: Destination) => Promise<T>,
): Promise<T> {
  const destination = await openDestination(address, credentialsFile)
  try {
    return await work(destination)
  } finally {
    destination.close?.()
  }
}

/** The caller closes it. */
export async function openDestination(address: Address, credentialsFile: string | undefined): Promise<Destination> {
  if (address.kind === 'folder') return folderAt(address.path)
  const credentials = await readCredentials(credentialsFile)
  if (address.kind === 's3') return (await import('./s3.ts')).bucketAt(address, credentials)
  return (await import('./sftp.ts')).sftpAt(address, credentials)
}
