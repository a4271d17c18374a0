import { mkdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackArchive } from './unpack.ts'

/** A nested archive in the payload, so that a node without routes neither unpacks HAProxy nor verifies its files. */
export const proxyArchive = 'proxy.tar.zst'

/**
 * Unpacks HAProxy into `directory`, replacing its contents, and returns the command that runs it. HAProxy comes with
 * all its libraries, including the C library and the loader, so it needs nothing from the host.
 */
export async function unpackProxy(payload: { path(name: string): string }, directory: string): Promise<string[]> {
  const path = payload.path(proxyArchive)
  await new OwnDirectory(dirname(directory)).remove(directory)
  await mkdir(directory, { mode: 0o700 })
  await unpackArchive({ path, offsetBytes: 0, sizeBytes: (await stat(path)).size }, directory)
  return [join(directory, 'bin/skein-proxy'), '--library-path', join(directory, 'lib'), join(directory, 'bin/haproxy')]
}
