/** Upstream's longest window of stabilisation, and twice its longest period of a policy. */
const keptMs = 3600_000
/** One each 15 s for an hour are 240; more come when somebody changes the autoscaler all the time. */
const maxKept = 1000

/** A timestamped replica count, or change of the count. */
export interface ScaleEvent {
  replicas: number
  atMs: number
}

/**
 * A workload's recent recommendations and scale events. Kept in memory only, so a new leader starts from the current
 * state.
 */
export class ScalingHistory {
  readonly recommendations: ScaleEvent[] = []
  readonly ups: ScaleEvent[] = []
  readonly downs: ScaleEvent[] = []

  recommend(replicas: number, nowMs: number): void {
    add(this.recommendations, { replicas, atMs: nowMs })
  }

  scaled(from: number, to: number, nowMs: number): void {
    add(to > from ? this.ups : this.downs, { replicas: Math.abs(to - from), atMs: nowMs })
  }
}

function add(list: ScaleEvent[], one: ScaleEvent): void {
  const keptFrom = list.findIndex(({ atMs }) => atMs > one.atMs - keptMs)
  list.splice(0, keptFrom < 0 ? list.length : keptFrom)
  list.push(one)
  if (list.length > maxKept) list.shift()
}
