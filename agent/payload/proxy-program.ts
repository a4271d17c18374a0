import { join } from 'node:path'
import { unpackOnce } from './unpack-once.ts'

/** A nested archive in the payload, so that a node without routes neither unpacks HAProxy nor verifies its files. */
export const proxyArchive = 'proxy.tar.zst'

/**
 * Unpacks HAProxy into `directory`, and returns the command that runs it. HAProxy comes with
 * all its libraries, including the C library and the loader, so it needs nothing from the host.
 */
export async function unpackProxy(payload: { path(name: string): string }, directory: string): Promise<string[]> {
  await unpackOnce(payload.path(proxyArchive), directory)
  return [join(directory, 'bin/skein-proxy'), '--library-path', join(directory, 'lib'), join(directory, 'bin/haproxy')]
}
