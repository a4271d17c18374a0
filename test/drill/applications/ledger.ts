/** The account of one application's acknowledged writes, which is kept outside the cluster. Pure. */

export const copyIntervalSeconds = 5
/** A current copy lacks the writes since the primary's last check, which may be late on a busy machine. */
export const copyLagMs = (intervalSeconds: number): number => 3 * intervalSeconds * 1000

export interface Write {
  id: string
  /** Identifies one start of the container that acknowledged the write. */
  writer: string
  node?: string
  sentMs: number
  acknowledgedMs: number
}

export interface Losses {
  lostDisks: ReadonlySet<string>
  isRewound: boolean
  hasFailedOver: boolean
  isMirrorOutdated?: boolean
}

export class Ledger {
  writes: Write[] = []
  /** The last read of all entries, and when it began. */
  read: { ids: Set<string>; atMs: number } | undefined
  /** A backup that began at this time has succeeded. */
  backedUpMs = 0
  /** The volume's nodes when the cluster was last healthy. */
  held: { primary?: string; copies: string[]; mirror?: string; atMs: number } = { copies: [], atMs: 0 }
  /** When those copies were last listed as current. */
  copiedMs = 0
  /** The nodes that have acknowledged writes in this round. */
  readonly servedBy = new Set<string>()

  constructor(
    readonly name: string,
    /** NAMESPACE/NAME */
    readonly pvc: string,
    readonly owner: 'kubectl' | 'helm' | 'compose',
    /** Its PVC has the default class of a bound namespace. */
    readonly isProtected = false,
  ) {}

  /** `reply` is `ok,ID,WRITER,NODE` if the write is on disk. */
  record(reply: string, sentMs: number, acknowledgedMs: number): boolean {
    const [, id, writer, node] = /^ok,([\w-]+),([\w-]+),([\w-]*)/.exec(reply) ?? []
    if (!id || !writer) return false
    this.writes.push({ id, writer, node, sentMs, acknowledgedMs })
    if (node) this.servedBy.add(node)
    return true
  }

  /** Begins a new period after a complete read. */
  settle(primary: string | undefined, copies: string[], mirror?: string): void {
    const lost = new Set(this.missing)
    this.writes = this.writes.filter((write) => !lost.has(write))
    this.held = { primary, copies, mirror, atMs: this.read!.atMs }
    this.copiedMs = this.held.atMs
    this.servedBy.clear()
  }

  get missing(): Write[] {
    const { read } = this
    return read ? this.writes.filter(({ id, acknowledgedMs }) => acknowledgedMs < read.atMs && !read.ids.has(id)) : []
  }

  /** The manual promises to keep every write that was acknowledged before the returned time. */
  keptUntilMs({ lostDisks, isRewound, hasFailedOver, isMirrorOutdated }: Losses): number {
    const { primary = '', copies, mirror } = this.held
    if (isRewound) return this.backedUpMs
    if (mirror && !(lostDisks.has(primary) && lostDisks.has(mirror)))
      return isMirrorOutdated ? this.held.atMs : Number.POSITIVE_INFINITY
    // A protected volume never fails over to a copy.
    if ((this.isProtected || !hasFailedOver) && ![primary, ...this.servedBy].some((node) => lostDisks.has(node)))
      return Number.POSITIVE_INFINITY
    return [primary, ...copies].every((node) => lostDisks.has(node))
      ? this.backedUpMs
      : this.copiedMs - copyLagMs(copyIntervalSeconds)
  }

  /** A write that its container accepted after a successor had acknowledged one. */
  get overlap(): Write | undefined {
    const recent = this.writes.filter(({ sentMs }) => sentMs > this.held.atMs)
    const starts = [...Map.groupBy(recent, ({ writer }) => writer).values()].map((writes) => writes[0]!)
    return recent.find((write) => {
      const own = starts.find(({ writer }) => writer === write.writer)!
      return starts.some(({ sentMs, acknowledgedMs }) => own.acknowledgedMs < sentMs && acknowledgedMs < write.sentMs)
    })
  }
}
