/** Synchronous access to Debian's suites. The build and the tests' fixtures are synchronous, so a child process downloads. */

import { join } from 'node:path'
import type { MirrorRequests } from './client.ts'

export function askMirror<Name extends keyof MirrorRequests>(
  name: Name,
  ...args: Parameters<MirrorRequests[Name]>
): Awaited<ReturnType<MirrorRequests[Name]>> {
  const { stdout, success } = Bun.spawnSync([process.execPath, join(import.meta.dir, 'client.ts')], {
    stdin: Buffer.from(JSON.stringify([name, ...args])),
    stderr: 'inherit',
    // Like apt, trust the CAs that are installed on this machine.
    env: { ...process.env, NODE_USE_SYSTEM_CA: '1' },
  })
  if (!success) throw new Error("the download from Debian's mirror ended unexpectedly")
  const { result, error } = JSON.parse(stdout.toString())
  if (error !== undefined) throw new Error(error)
  return result
}

/** For programs that take a mirror's address, such as mmdebstrap. Its signed release file was checked. */
export function machineMirrors(): { main: string } {
  return { main: askMirror('address', 'trixie') }
}
