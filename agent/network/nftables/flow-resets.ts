import { ConntrackNetlink, type Flow } from '../netlink/conntrack.ts'
import { type FlowSelection, type Target, towards, towardsPeersOf } from './flow-selection.ts'
import type { Direction } from './raw-segments.ts'
import { resetMark, tickle, tickleAttempts } from './tickle.ts'

/** Linux responds to a tickle at most every 500 ms. */
const resetPauseMs = 510
/** The path to a node that has just returned may need a few seconds. */
const probePauseMs = 2000
/** A client that no tickle reaches is reset at its next retransmission, which comes within 120 s. */
const markedSeconds = 130
/** The thread also applies Service rules, which change at the same moment. */
const sliceMs = 10
const batchFlows = 128

/**
 * Resets the TCP connections of the targets at their other end. Each flow is marked for the reject rule, and a tickle
 * draws the packet that the rule then resets. Returns how many flows were marked.
 */
export async function resetFlows(targets: readonly Target[]): Promise<number> {
  const select = towardsPeersOf(targets)
  const count = await sweep(0, (flow, conntrack) => {
    const direction = select(flow)
    return direction && conntrack.markAndExpire(flow, resetMark, markedSeconds) ? direction : undefined
  })
  // By now the address may belong to a new pod, so only marked flows are tickled again.
  if (count > 0) await repeat((flow) => (flow.mark === resetMark ? select(flow) : undefined), resetPauseMs)
  return count
}

/**
 * Makes this side of each TCP connection send a packet, as a keepalive would. A connection ends only if its other end no
 * longer knows it. Returns how many flows were probed.
 */
export async function probeFlows(remote: readonly Target[], local: readonly Target[]): Promise<number> {
  const [ofRemote, ofLocal] = [towardsPeersOf(remote), towards(local)]
  const select: FlowSelection = (flow) => ofRemote(flow) ?? ofLocal(flow)
  const count = await sweep(0, select)
  if (count > 0) await repeat(select, probePauseMs)
  return count
}

async function repeat(select: FlowSelection, pauseMs: number): Promise<void> {
  for (let attempt = 1; attempt < tickleAttempts; attempt++) {
    await Bun.sleep(pauseMs)
    if ((await sweep(attempt, select)) === 0) return
  }
}

/** Tickles the selected flows, and returns how many. */
async function sweep(
  attempt: number,
  select: (flow: Flow, conntrack: ConntrackNetlink) => Direction | undefined,
): Promise<number> {
  // A socket cannot take requests while its list is being read.
  const [reader, writer] = [new ConntrackNetlink(), new ConntrackNetlink()]
  const batch: Direction[] = []
  let count = 0
  let sliceEndMs = performance.now() + sliceMs
  try {
    for (const flow of reader.scan()) {
      const direction = flow && select(flow, writer)
      if (direction) {
        batch.push(direction)
        count++
      }
      if (batch.length === batchFlows) tickle(batch.splice(0), attempt)
      if (performance.now() < sliceEndMs) continue
      await new Promise(setImmediate)
      sliceEndMs = performance.now() + sliceMs
    }
    tickle(batch, attempt)
    return count
  } finally {
    reader.close()
    writer.close()
  }
}
