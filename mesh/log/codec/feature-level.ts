/**
 * The level of this release, and of its new clusters. Each minor release raises it by one. An upgraded cluster reaches it when the
 * upgrade is confirmed, and nodes of the previous release can then no longer read the log.
 */
export const knownFeatureLevel = 12

/** The level of the previous minor release. Every supported node can read it, so the leader raises a cluster to it automatically. */
export const previousFeatureLevel = 11

/** From this level on an operation can set cluster time back. */
export const timeSetLevel = 2

/** From this level on a block may hold several transactions, and nodes store each value once. An earlier build could read neither. */
export const compactStorageLevel = 8

/** Something from a newer build: applying must stop here, at once and for good, rather than guess. */
export class UpgradeNeeded extends Error {
  override readonly name = 'UpgradeNeeded'
  constructor(what: string, level: number, knownLevel = knownFeatureLevel) {
    super(`${what} needs feature level ${level}, this build supports ${knownLevel}: upgrade this node`)
  }
}

export function assertKnownLevel(what: string, level: number, knownLevel = knownFeatureLevel): void {
  if (level > knownLevel) throw new UpgradeNeeded(what, level, knownLevel)
}
