import { dirname } from 'node:path'
import { fileDisk } from '../../../mesh/branch/adapter/file-disk.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { AncestryExchange, type Finding, type Refutation } from '../../../mesh/identity/ancestry/ancestry-exchange.ts'
import { AncestryFile } from '../../../mesh/identity/ancestry/ancestry-file.ts'
import { createPrivateDirectory } from '../../../mesh/identity/private-file.ts'
import type { Links, PeerKey, Role } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { KnownPeers } from '../../../mesh/node/known-peers.ts'
import { markOutdated } from '../../../mesh/site-log/log-file.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { prepareEmptyState } from './next-state.ts'

/** This machine must not act as its node, so restarting it cannot help. */
export class NodeFencedError extends Error {}

export interface DiskGuardSources {
  directory: DataDirectory
  role: Role
  log: Logger
  /** Ends all reads and writes of the cluster state at once. */
  halt(reason: string): void
  restart(): void
  ended(error: Error): void
}

const cloneReason =
  'another machine runs with the same key as this one, so this one has stopped: one of the two disks is a clone. Run skein uninstall --state on this machine. To keep this machine instead, see "Start a node from a disk image or VM snapshot" in the manual'
const voterReason =
  'this disk is an older copy or a clone, and its node is the only voter, so it has stopped: another node has newer writes. Unless another machine runs with the same key, run skein recover on the node with the newest data. Then run skein uninstall --state here, and join again'

/** Keeps a node from running on an older copy of its disk, or beside its clone. See mesh/identity/DESIGN.md. */
export class DiskGuard {
  readonly #sources: DiskGuardSources
  readonly #file: AncestryFile
  #exchange: AncestryExchange | undefined

  private constructor(sources: DiskGuardSources, file: AncestryFile) {
    this.#sources = sources
    this.#file = file
  }

  /** Records this start. Throws NodeFencedError if a peer has refuted this disk before. */
  static async open(sources: DiskGuardSources): Promise<DiskGuard> {
    const { directory, log } = sources
    await createPrivateDirectory(dirname(directory.ancestry))
    const file = await AncestryFile.read(directory.ancestry, log)
    if (file.fence !== undefined) throw new NodeFencedError(file.fence)
    await file.advance()
    return new DiskGuard(sources, file)
  }

  get findings(): Finding[] {
    return [...(this.#exchange?.findings.values() ?? [])]
  }

  /** Before the links serve any other protocol. */
  serve({ links, remembered }: { links: Links; remembered: KnownPeers }): void {
    const { role, ended } = this.#sources
    const refuted = (refutation: Refutation) => void this.#refuted(refutation, links.self, remembered).catch(ended)
    this.#exchange = new AncestryExchange({ links, role, file: this.#file, clock: systemClock, refuted })
  }

  /** See `AncestryExchange.check`. */
  check(revision: number): void {
    void this.#exchange?.check(revision)
  }

  async stop(): Promise<void> {
    await this.#exchange?.stop()
  }

  async #refuted({ by, verdict }: Refutation, self: PeerKey, { voters = [] }: KnownPeers): Promise<void> {
    const { directory, role, log, halt, restart, ended } = this.#sources
    const canFetchState = role === 'edge' || voters.some((voter) => voter !== self)
    halt('a peer has seen a later state of this node')
    if (verdict === 'unclear') {
      log.warn('another machine may run with the key of this node: restarting to check again', { noticedBy: by })
      return restart()
    }
    const isClone = verdict === 'clone'
    if (isClone || !canFetchState) {
      this.#file.fence = isClone ? cloneReason : voterReason
      await this.#file.save()
      return ended(new NodeFencedError(this.#file.fence))
    }
    log.error('this disk is an older copy: the node restarts and fetches the cluster state again', { noticedBy: by })
    // It has forgotten votes and acknowledgements, so it must come back as a node without a log does.
    await markOutdated(fileDisk(directory.siteLog))
    await prepareEmptyState(directory, {})
    await this.#file.forgetOwn()
    restart()
  }
}
