/** Keeps one namespace from filling a site log with volume records, because every failover needs room there. Pure. */
import { type ReplicatedVolume, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { maxKindBytes } from '../../../../../mesh/site-log/records.ts'

/** Below this, nobody is limited. The rest is divided equally among the namespaces. */
const freeBytes = 0.75 * maxKindBytes
/** A record's key and UID, and what a failover adds. */
const overheadBytes = 512
/** With the fields that the primary adds when it takes the snapshot. */
const snapshotBytes = 192

const bytesOf = ({ status: { snapshots = [], ...status } }: ReplicatedVolume): number =>
  overheadBytes + JSON.stringify(status).length + snapshots.length * snapshotBytes

export class LogShares {
  readonly #site: string
  readonly #bytes = new Map<string, number>()
  /** A volume in the trash has no owner any more, but keeps its record until it is purged. */
  readonly #trashedBytes = new Map<string, number>()

  constructor(site: string, volumes: readonly ReplicatedVolume[]) {
    this.#site = site
    for (const volume of volumes) {
      const owner = siteOwnerOf(volume)
      if (owner?.site === site) add(this.#bytes, volume)
      else if (!owner && volume.status.trashedAt) add(this.#trashedBytes, volume)
    }
  }

  /** Why the volume's namespace may add neither a volume nor a snapshot to the log. */
  refusal({ spec: { claim } }: ReplicatedVolume): string | undefined {
    const usedBy = (name: string): number => (this.#bytes.get(name) ?? 0) + (this.#trashedBytes.get(name) ?? 0)
    const names = [...new Set([claim.namespace, ...this.#bytes.keys()])]
    if (names.reduce((sum, name) => sum + usedBy(name), 0) < freeBytes) return undefined
    if (usedBy(claim.namespace) < (maxKindBytes - freeBytes) / names.length) return undefined
    return `the log of the site ${this.#site} is nearly full, and the namespace ${claim.namespace} has used its share: delete some of its snapshots or volumes, and purge its deleted volumes`
  }

  /** Counts a volume that is about to enter the log, or returns why it must not. */
  admit(volume: ReplicatedVolume): string | undefined {
    const refusal = this.refusal(volume)
    if (!refusal) add(this.#bytes, volume)
    return refusal
  }
}

function add(bytes: Map<string, number>, volume: ReplicatedVolume): void {
  const { namespace } = volume.spec.claim
  bytes.set(namespace, (bytes.get(namespace) ?? 0) + bytesOf(volume))
}
