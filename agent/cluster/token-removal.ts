/**
 * Removes a join token from the files that brought it to this server. Only `skein install` does so: a running node takes
 * a replaced executable for another release.
 */
import { statfsSync, statSync } from 'node:fs'
import { type FileHandle, rm } from 'node:fs/promises'
import { writeAtomically } from '../../mesh/file/atomic-file.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { packedToken, tokenTail, withoutToken } from '../payload/packed-token.ts'
import { type FoundToken, tokenFileBeside } from './token-source.ts'

const ownDirectories = ['/', '/home', '/root', '/opt', '/srv', '/tmp', '/usr/local', '/var', '/var/tmp']
/** The `f_type` of NFS, CIFS and SMB2. */
const networkFileSystems = [0x6969, 0xff534d42, 0xfe534d42]

/** Other servers may still need a file on a USB stick or a network share. */
function isOnOwnDisk(path: string): boolean {
  const { dev } = statSync(path)
  const isOwn = ownDirectories.some((directory) => statSync(directory, { throwIfNoEntry: false })?.dev === dev)
  return isOwn && !networkFileSystems.includes(statfsSync(path).type >>> 0)
}

/** The blank token marks the file as one that must not create a cluster. */
async function blankPackedToken(executable: string, text: string): Promise<void> {
  const { mode, uid, gid } = statSync(executable)
  const fill = async (file: FileHandle): Promise<void> => {
    for await (const chunk of withoutToken(executable)) await file.writeFile(chunk)
    await file.writeFile(tokenTail(' '.repeat(Buffer.byteLength(text))))
  }
  await writeAtomically(executable, fill, { mode: mode & 0o777, owner: { uid, gid } })
}

/** Removes the token from the executable, or deletes the token file beside it. A failure is only logged. */
export async function removeToken({ text, from }: FoundToken, executable: string, log: Logger): Promise<void> {
  const isBeside = from === tokenFileBeside(executable)
  const file = isBeside ? from : executable
  try {
    if (!(isBeside || packedToken(executable)?.text === text) || !isOnOwnDisk(file)) return
    await (isBeside ? rm(file) : blankPackedToken(file, text))
  } catch (error) {
    const advice = 'revoke it with skein token remove when all servers have joined'
    log.warn(`${file} still contains the join token: ${advice}`, { error: (error as Error).message })
  }
}
