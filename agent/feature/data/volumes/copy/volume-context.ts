import type { HeldVolume, HolderContext } from '../holder/plugin.ts'
import type { LedgerStore } from './ledger-store.ts'
import type { CopyNetwork } from './network.ts'

/** What the parts of this plug-in share for one volume. */
export interface VolumeContext {
  holder: HolderContext
  network: CopyNetwork
  held: HeldVolume
  store: LedgerStore
  /** See `Version.writer`. */
  run: string
}
