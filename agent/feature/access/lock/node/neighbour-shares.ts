import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { Started } from '../../../../framework/feature.ts'
import { HeldShares, neighbourSharesFile } from '../state/held-shares.ts'

export interface NeighbourShares {
  held: HeldShares
  /** Starts to respond, if there is a share. */
  serve(): Promise<void>
  /** Replaced once the members are known. It also holds if the share cannot be deleted from a full disk. */
  isRemoved(owner: PeerKey): boolean
}

interface Needs {
  directory: DataDirectory
  log: Logger
}

export async function start({ directory, log }: Needs): Promise<Started<{ neighbourShares: NeighbourShares }>> {
  const held = await HeldShares.open(neighbourSharesFile(directory.root), log)
  let responder: AsyncDisposable | undefined
  const shareOf = (bootKey: Buffer) => {
    const share = held.byBootKey(bootKey)
    return share && !neighbourShares.isRemoved(share.owner) ? share : undefined
  }
  const neighbourShares: NeighbourShares = {
    held,
    isRemoved: () => false,
    async serve() {
      if (held.all.length === 0) return
      const { serveNeighbours } = await import('../method/neighbour.ts')
      responder ??= serveNeighbours(shareOf, log.child('lock'))
    },
  }
  await neighbourShares.serve()
  return { gives: { neighbourShares }, stop: async () => responder?.[Symbol.asyncDispose]() }
}
