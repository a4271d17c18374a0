import { existsSync, readFileSync } from 'node:fs'
import { startAdvice } from '../admin-socket/client.ts'
import { dataDirectoryAt, isLocked, lockedReason } from '../data-directory.ts'

/** A node exits when its join is refused, and leaves the reason in its data directory. */
export function lastJoinRefusal(root: string): string | undefined {
  try {
    return `the last attempt to join failed: ${readFileSync(dataDirectoryAt(root).joinRefusal, 'utf8')}`
  } catch {
    // There was no refusal, or this user may not read it.
    return undefined
  }
}

export const removedReason =
  'this node was removed from its cluster: run skein uninstall --state, which keeps its volumes and images, then join again'

function wasRemoved(root: string): boolean {
  try {
    return JSON.parse(readFileSync(dataDirectoryAt(root).assignment, 'utf8')).removed === 'gone'
  } catch {
    // There is no node, or this user may not read the file.
    return false
  }
}

export function noNodeText(root: string): string {
  if (isLocked(root)) return lockedReason(root)
  if (!existsSync(root))
    return `no node is running on ${root}: to manage a cluster from this machine, give --kubeconfig FILE or set KUBECONFIG; to make this machine a node, run skein install`
  return `no node is running on ${root}: ${wasRemoved(root) ? removedReason : (lastJoinRefusal(root) ?? startAdvice)}`
}
