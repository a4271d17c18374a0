export interface Period {
  startMs: number
  /** Infinite while it lasts. */
  endMs: number
}

export interface Fault extends Period {
  /** A `failure` is an unplanned loss of power, network or disk. With `agent`, the agent is down and the pods keep running. */
  kind: 'failure' | 'shutdown' | 'agent'
  /** A loss of the link that TCP outlasts. */
  isBrief?: boolean
}

/** What the drill has done to one server, line or witness. */
export class FaultLog {
  readonly #faults: Fault[] = []

  /** Returns a function that ends the fault. */
  begin(kind: Fault['kind'], isBrief = false): () => void {
    const fault = { kind, isBrief, startMs: Date.now(), endMs: Number.POSITIVE_INFINITY }
    this.#faults.push(fault)
    return () => {
      fault.endMs = Date.now()
    }
  }

  during(kind: Fault['kind'], act: () => Promise<void>): Promise<void> {
    const end = this.begin(kind)
    return act().finally(end)
  }

  since(startMs: number): Fault[] {
    return this.#faults.filter((fault) => fault.startMs >= startMs)
  }
}
