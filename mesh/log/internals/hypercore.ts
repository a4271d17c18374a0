// Every use of Hypercore's private members. The test beside this file checks them against the package.
import Hypercore, { type Core, type CoreWrite, type KeyPair, type Manifest } from 'hypercore'
import type CoreStorage from 'hypercore-storage'

/** Without the key, Hypercore would open the storage's default core, whatever the key pair is. */
export function identityOf(keyPair: KeyPair): { key: Buffer; keyPair: KeyPair; manifest: Manifest } {
  const manifest = { version: 1, signers: [{ publicKey: keyPair.publicKey }] }
  return { key: Hypercore.key(manifest), keyPair, manifest }
}

/** Opens one of several cores in a storage. The storage stays open when the core is closed or purged. */
export async function openCore(storage: CoreStorage, keyPair: KeyPair): Promise<Hypercore> {
  const core = new Hypercore(storage, identityOf(keyPair))
  await core.ready()
  core.core.autoClose = false
  return core
}

/** Closes the session and the state behind it, which waits for writes that are under way. */
export async function closeCore(core: Hypercore): Promise<void> {
  await core.close()
  await core.core.close()
}

/** The blocks that this node has. */
export function bitfieldOf({ core }: Hypercore): Core['bitfield'] {
  return core.bitfield
}

/** The number under which the storage keeps the core's blocks. */
export function dataPointerOf({ core }: Hypercore): number {
  return core.state.storage.core.dataPointer
}

/** Starts an atomic write that deletes nodes of the Merkle tree. */
export function treeWriteOf({ core }: Hypercore): CoreWrite {
  return core.state.storage.write()
}

/** Stops `clear` from deleting nodes of the Merkle tree. A peer with a shorter core needs them to catch up. */
export function keepTreeOnClear({ core: { state } }: Hypercore): void {
  const createWriteBatch = state.createWriteBatch.bind(state)
  state.createWriteBatch = () => {
    const batch = createWriteBatch()
    const deleteRange = batch.deleteTreeNodeRange.bind(batch)
    batch.deleteTreeNode = () => {}
    // A range of `clear` ends just after a leaf, at an odd index. The range of `truncate` must still be deleted.
    batch.deleteTreeNodeRange = (start, end) => void (end % 2 === 1 || deleteRange(start, end))
    return batch
  }
}

/** While this is set, the core serves its peers and takes neither blocks nor a new length from them. */
export function setPushOnly({ core }: Hypercore, isPushOnly: boolean): void {
  core.replicator.setPushOnly(isPushOnly)
}

/**
 * Prepares a core for a download, and returns the function to call afterwards. The length no longer follows the peer's,
 * or the last blocks would be missing at the end. Hints are not written, because Hypercore writes them at every message
 * of a growing peer, and blocks wait behind them. The next append writes the hints.
 */
export function beginDownload({ core }: Hypercore): () => void {
  const { flushHints } = core
  core.replicator.eagerUpgrade = false
  core.flushHints = async () => {}
  return () => {
    core.flushHints = flushHints
  }
}
