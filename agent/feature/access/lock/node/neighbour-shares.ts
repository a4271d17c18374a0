import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { Started } from '../../../../framework/feature.ts'
import { HeldShares, neighbourSharesFile } from '../state/held-shares.ts'

export interface NeighbourShares {
  held: HeldShares
  /** Starts to respond, if there is a share. */
  serve(): Promise<void>
  /**
   * Called once the members are known. From then on a removed node does not get its share, even if a full disk prevents
   * the share's deletion. It has no undo, because the responder stops later than the caller.
   */
  withholdFrom(isRemoved: (owner: PeerKey) => boolean): void
}

interface Needs {
  directory: DataDirectory
  log: Logger
}

export async function start({ directory, log }: Needs): Promise<Started<{ neighbourShares: NeighbourShares }>> {
  const held = await HeldShares.open(neighbourSharesFile(directory.root), log)
  let responder: AsyncDisposable | undefined
  let isRemoved: ((owner: PeerKey) => boolean) | undefined
  const shareOf = (bootKey: Buffer) => {
    const share = held.byBootKey(bootKey)
    return share && !isRemoved?.(share.owner) ? share : undefined
  }
  const neighbourShares: NeighbourShares = {
    held,
    withholdFrom(check) {
      isRemoved = check
    },
    async serve() {
      if (held.all.length === 0) return
      const { serveNeighbours } = await import('../method/neighbour.ts')
      responder ??= serveNeighbours(shareOf, log.child('lock'))
    },
  }
  await neighbourShares.serve()
  return { gives: { neighbourShares }, stop: async () => responder?.[Symbol.asyncDispose]() }
}
