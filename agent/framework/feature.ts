import type { Figure } from '../../api/server/metrics.ts'
import type { AdminHandlers } from './admin-rpc.ts'
import type { HealthFailure } from './health.ts'
import type { NodeStatus, PartName } from './status.ts'

/** All that a part of the node has to say, in one answer. */
export interface Started<Gives> {
  /** For the parts after it. */
  gives?: Gives
  /** Parts end in the reverse order of their start. */
  stop?(): Promise<void>
  /** Its share of what `skein status` shows; remarks of several parts stand one after the other. */
  status?(): Partial<NodeStatus> | Promise<Partial<NodeStatus>>
  /**
   * Its health checks that fail now: shown in status, the Node's conditions, alerts, metrics and the dashboard. Called every
   * few seconds, so it only returns what is already known.
   */
  failures?(): readonly HealthFailure[]
  /** The requests of this machine's root that it answers. */
  admin?: AdminHandlers
  /** Its lines of /metrics. */
  figures?(): readonly Figure[]
}

export interface Part<Needs, Gives> {
  /** Shown by `skein status` with how its start went. Parts of one name stand together, and are ready with the last. */
  name?: PartName
  /** Rejects when it cannot start; nothing of it runs then. */
  start: (node: Needs) => Promise<Started<Gives>>
}

/** A part as it is written: what it needs and gives follows from `start`. */
export function part<Needs, Gives = unknown>(written: Part<Needs, Gives>): Part<Needs, Gives> {
  return written
}

/** Parts in the order of their start, of which each needs no more than there is by then: the compiler sees to it. */
export class PartList<Beginning, Node> {
  readonly parts: readonly Part<never, unknown>[]

  private constructor(parts: readonly Part<never, unknown>[]) {
    this.parts = parts
  }

  static of<Beginning>(): PartList<Beginning, Beginning> {
    return new PartList([])
  }

  with<Gives>(next: Part<Node, Gives>): PartList<Beginning, Node & Gives> {
    return new PartList([...this.parts, next])
  }
}
