/** restic's locks and the NFS client's ID contain the host name, which two servers may share. A node's name is unique. */
import { hostname } from 'node:os'
import { findProgram, tryProgram } from './program.ts'

const maxLength = 64
const script = 'echo "$0" >/proc/sys/kernel/hostname && exec "$@"'

/**
 * The start of a command line whose program sees the node's name as the host name. It is empty if the names are equal, or if
 * this process cannot create a UTS namespace, as in a node without root.
 */
export async function withHostName(nodeName: string): Promise<string[]> {
  const name = nodeName.length > maxLength ? Bun.SHA256.hash(nodeName, 'hex') : nodeName
  const unshare = name !== hostname() && findProgram('unshare')
  if (!unshare) return []
  const prefix = [unshare, '--uts', '/bin/sh', '-c', script, name]
  return (await tryProgram([...prefix, 'true'])).exitCode === 0 ? prefix : []
}
