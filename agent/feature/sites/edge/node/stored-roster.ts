import type { Joined } from '../../../../../mesh/identity/join-protocol.ts'
import type { Member } from '../../../../../mesh/identity/member.ts'
import type { NodeDirectory } from '../../../../../mesh/identity/membership.ts'
import { readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import type { PeerAddresses, PeerKey } from '../../../../../mesh/link/links.ts'
import { type Removals, type Roster, type RosterEntry, type RosterUpdate, updatedRoster } from '../protocol/roster.ts'

interface RosterFile extends Roster {
  format: 1
  /** The public key that identifies the cluster. */
  clusterKey: string
}

/** What a node knows after its join. Its uplink's roster replaces it. */
export function firstRoster({ member, members }: Joined): Roster {
  return { revision: 0, entries: [...members, { member, addresses: { udp: [], webSocket: [] } }] }
}

/** The members as an edge node knows them, also after a start without a connection. */
export class StoredRoster implements NodeDirectory {
  readonly #watchers = new Set<() => void>()
  #byKey = new Map<PeerKey, RosterEntry>()

  constructor(
    readonly path: string,
    readonly clusterKey: string,
    public current: Roster,
  ) {
    this.#index()
  }

  /** Undefined if the file does not exist. Throws if it is damaged or has a newer format. */
  static async read(path: string): Promise<StoredRoster | undefined> {
    const text = await readPrivateFile(path)
    if (text === undefined) return undefined
    let file: RosterFile
    try {
      file = JSON.parse(text)
    } catch {
      throw new Error(`${path} is damaged (invalid JSON): run skein uninstall --state, then join again with --replace`)
    }
    const { format, clusterKey, ...roster } = file
    if (format !== 1) throw new Error(`${path} has format ${format}, this build supports 1: upgrade this node`)
    return new StoredRoster(path, clusterKey, roster)
  }

  save(): Promise<void> {
    return writePrivateFile(this.path, this.#textOf(this.current))
  }

  /** The file's content for the first start in the cluster that this node has joined. */
  textAfter(joined: Joined): string {
    return this.#textOf({ ...firstRoster(joined), recoveryPublicKey: this.current.recoveryPublicKey })
  }

  setRecoveryPublicKey(recoveryPublicKey: string): void {
    if (recoveryPublicKey !== this.current.recoveryPublicKey) this.#replace({ ...this.current, recoveryPublicKey })
  }

  setRemovals(removals: Removals): void {
    if (!Bun.deepEquals(removals, this.current.removals)) this.#replace({ ...this.current, removals })
  }

  update(update: RosterUpdate): void {
    const next = updatedRoster(this.current, update)
    if (next === undefined) return
    const { recoveryPublicKey, removals } = this.current
    this.#replace({
      ...next,
      ...(recoveryPublicKey !== undefined && { recoveryPublicKey }),
      ...(removals && { removals }),
    })
  }

  get nodes(): Member[] {
    return this.current.entries.map(({ member }) => member)
  }

  get members(): Member[] {
    return this.nodes.filter(({ role }) => role === 'peer')
  }

  node(key: PeerKey): Member | undefined {
    return this.#byKey.get(key)?.member
  }

  nodeNamed(name: string): Member | undefined {
    return this.nodes.find((node) => node.name === name)
  }

  addresses(key: PeerKey): PeerAddresses {
    return this.#byKey.get(key)?.addresses ?? { udp: [], webSocket: [] }
  }

  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  #replace(roster: Roster): void {
    this.current = roster
    this.#index()
    for (const changed of this.#watchers) changed()
  }

  #textOf(roster: Roster): string {
    const file: RosterFile = { format: 1, clusterKey: this.clusterKey, ...roster }
    return `${JSON.stringify(file)}\n`
  }

  #index(): void {
    this.#byKey = new Map(this.current.entries.map((entry) => [entry.member.key, entry]))
  }
}
