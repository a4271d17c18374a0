import { mkdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackArchive } from './unpack.ts'

/** An archive within the payload: a node that serves no route neither unpacks HAProxy nor reads it file by file. */
export const proxyArchive = 'proxy.tar.zst'

/**
 * Unpacks HAProxy into `directory`, in place of what was there, and gives the command that runs it. It brings every
 * library with it, the C library and its loader too, and so needs nothing of the machine.
 */
export async function unpackProxy(payload: { path(name: string): string }, directory: string): Promise<string[]> {
  const path = payload.path(proxyArchive)
  await new OwnDirectory(dirname(directory)).remove(directory)
  await mkdir(directory, { mode: 0o700 })
  await unpackArchive({ path, offsetBytes: 0, sizeBytes: (await stat(path)).size }, directory)
  return [join(directory, 'bin/skein-proxy'), '--library-path', join(directory, 'lib'), join(directory, 'bin/haproxy')]
}
