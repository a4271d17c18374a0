/**
 * The level of this release, and of its new clusters. Each minor release raises it by one. An upgraded cluster reaches it when the
 * upgrade is confirmed, and nodes of the previous release can then no longer read the log.
 */
export const knownFeatureLevel = 12

/** The level of the previous minor release. Every supported node can read it, so the leader raises a cluster to it automatically. */
export const previousFeatureLevel = 11

/** From this level on an operation can set cluster time back. */
export const timeSetLevel = 2

/**
 * From this level on there may be custom objects: the leader of a build before would take those for gone, and delete what they own.
 */
export const customObjectsLevel = 3

/** From this level on a cut-off site may open a branch. The leader of an earlier build would evict the site's pods. */
export const autonomyLevel = 4

/** From this level on there may be replicated volumes. The scheduler of an earlier build would ignore where their data is. */
export const replicatedVolumesLevel = 5

/**
 * From this level on there may be encrypted Secrets, rotated keys, revoked users and edge nodes. An earlier build could not read
 * those Secrets, and would trust what was revoked.
 */
export const keyManagementLevel = 6

/** From this level on pods and Services may have IPv6 addresses. An earlier build would not apply NetworkPolicies to them. */
export const dualStackLevel = 7

/** From this level on nodes may run BIRD. An earlier build would leave it running with outdated routes. */
export const bgpLevel = 7

/** From this level on a block may hold several transactions, and nodes store each value once. An earlier build could read neither. */
export const compactStorageLevel = 8

/** From this level on there may be site logs and pairs of voters. An earlier build would overrule the one and misread the other. */
export const siteLogLevel = 9

/**
 * From this level on the guards of a site grant each other's leases. An earlier build would renew its lease by ARP, while its record
 * promises otherwise.
 */
export const guardGrantsLevel = 10

/** From this level on there may be shared volumes. An earlier build would give pods the image itself, beside its file server. */
export const sharedVolumesLevel = 11

/** The level of a new cluster that does not encrypt Secrets. Nodes of the previous release can still join it. */
export const initialFeatureLevel = customObjectsLevel

/**
 * The leader raises a cluster to this level by itself. A higher one is raised by the first who uses what it means: until then all
 * nodes may go back to the release before.
 */
export const generalFeatureLevel = 1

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

/** The level that all of these members know; 0 when one has not announced any. */
export function commonFeatureLevel(announced: readonly (number | undefined)[]): number {
  return announced.length === 0 ? 0 : Math.min(...announced.map((level) => level ?? 0))
}
