import type { Consensus } from '../../../mesh/consensus/consensus.ts'
import { isDamagedFile } from '../../../mesh/hypercore-store/damage.ts'
import { readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import type { PeerKey } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { KnownPeers } from '../../../mesh/node/known-peers.ts'
import { DamagedView } from '../../../mesh/store/replicated/load-state.ts'
import type { LocalState } from '../../../mesh/store/replicated/local-state.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { prepareEmptyState } from './next-state.ts'

export interface DamageRepairSources {
  directory: DataDirectory
  log: Logger
  /** This executable is being tried by an upgrade, and is not installed yet. */
  isOnTrial: boolean
  mesh: {
    links: { self: PeerKey }
    remembered: KnownPeers
    consensus: Pick<Consensus, 'damage' | 'awaitOtherQuorum'>
    state: LocalState
  }
}

/** The content of `DataDirectory.lastRepair`. */
interface RepairRecord {
  format: 1
  file: string
  atMs: number
}

/** A view that is wrong again this soon has a cause that another download would not remove. */
const viewRepairPauseMs = 3600_000

// The command deletes the keyring, which is the only other key to the snapshots.
const restoreAdvice =
  'make sure that you have a backup and the recovery key, run skein uninstall --state, which keeps volumes and images, then skein backup restore'
const recoverAdvice = `run skein recover on the node with the newest intact data. If there is none, ${restoreAdvice}`

/** Sets a damaged log or view aside, so that the next start gets the cluster state as a node that has lost it does. */
export class DamageRepair {
  readonly #sources: DamageRepairSources
  #record: RepairRecord | undefined

  private constructor(sources: DamageRepairSources) {
    this.#sources = sources
  }

  static async open(sources: DamageRepairSources): Promise<DamageRepair> {
    const repair = new DamageRepair(sources)
    repair.#record = await readPrivateFile(sources.directory.lastRepair)
      .then((text = '{}') => JSON.parse(text) as RepairRecord)
      .then((record) => (record.format === 1 ? record : undefined))
      // An unreadable record must not keep the node from starting.
      .catch(() => undefined)
    return repair
  }

  /** The file that was last set aside. The age is never negative, even if the clock was set back. */
  get newest(): { file: string; ageMs: number } | undefined {
    return this.#record && { file: this.#record.file, ageMs: Math.abs(Date.now() - this.#record.atMs) }
  }

  /** Resolves when a restart will repair the cause of the error. Otherwise it rejects, and has changed nothing. */
  async prepare(error: unknown): Promise<void> {
    if (!isDamagedFile(error) && !(error instanceof DamagedView)) throw error
    const { directory, log, mesh, isOnTrial } = this.#sources
    const { peers, voters } = mesh.remembered
    const refusal = (advice: string) => new Error(`${error.message}. ${advice}`, { cause: error })
    // The new release may misread intact files, and the installed one must be able to start from them without quorum.
    if (isOnTrial) throw refusal('This release is on trial, so it leaves the files to the installed release')
    if (peers.size === 0) throw refusal(`This node knows no other node to copy the state from: ${restoreAdvice}`)
    if (voters?.every((voter) => voter === mesh.links.self))
      throw refusal(`This node is the only voter, so it keeps its files: ${recoverAdvice}`)
    if (!isDamagedFile(error)) {
      const { newest } = this
      if (newest?.file === directory.view && newest.ageMs < viewRepairPauseMs)
        throw refusal('The view was already replaced in the last hour: check the disk, or replace this node')
      if (voters !== undefined) return await mesh.state.setAside(error.message)
    }
    const damage = isDamagedFile(error) ? error : { file: directory.view, offset: 0 }
    mesh.consensus.damage.report(damage)
    log.error(`the repair waits for a quorum of the other voters. If they cannot form one, ${recoverAdvice}`, {
      error: error.message,
    })
    // The stored list of voters may be out of date, and other voters may be damaged too.
    await mesh.consensus.awaitOtherQuorum()
    await this.record(damage.file)
    await prepareEmptyState(directory, {})
  }

  /** Notes that the file was set aside. */
  async record(file: string): Promise<void> {
    const { directory, log } = this.#sources
    this.#record = { format: 1, file, atMs: Date.now() }
    await writePrivateFile(directory.lastRepair, `${JSON.stringify(this.#record)}\n`).catch((error: Error) =>
      log.warn('the repair could not be recorded', { error: error.message }),
    )
  }
}
