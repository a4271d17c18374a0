/** What the clients' acknowledgements show, in the terms of the manual's table of failures. Pure. */
import type { Result } from '../../../agent/feature/sites/autonomy/test/chain/scene.ts'

/** An acknowledged order. The times are by `Date.now()`. */
export interface Sale {
  number: number
  sentMs: number
  acknowledgedMs: number
  /** The server of the PostgreSQL process that acknowledged it. */
  node: string
  /** When that process started, which also identifies it. */
  startedMs: number
}

export interface Outcome {
  result: Result
  /** The longest time without an acknowledgement. */
  outageSeconds: number
  lostOrders: number
  /** From the first to the last acknowledgement of a lost order. */
  lostSeconds: number
  /** If another process took over: from its predecessor's last acknowledgement to its start. */
  startSeconds: number | undefined
}

/** A shorter pause may be due to a busy machine. */
export const pauseMs = 5000

/** A process has acknowledged an order that was sent after its successor had acknowledged one. */
export function hasTwoWriters(sales: Sale[]): boolean {
  return Map.groupBy(sales, ({ startedMs }) => startedMs)
    .values()
    .some(([first]) => sales.some((sale) => sale.startedMs < first!.startedMs && sale.sentMs > first!.acknowledgedMs))
}

/** @param sales in the order of their acknowledgements, beginning with one from before the failure */
export function outcomeOf(sales: Sale[], lost: Sale[], endMs: number): Outcome {
  const [first, last] = [sales[0]!, sales.at(-1)!]
  const outageMs = Math.max(...sales.map((sale, at) => (sales[at + 1]?.acknowledgedMs ?? endMs) - sale.acknowledgedMs))
  const successor = sales.findIndex(({ startedMs }) => startedMs !== first.startedMs)
  const result = (): Result => {
    if (hasTwoWriters(sales)) return 'two writers'
    if (endMs - last.acknowledgedMs > pauseMs) return 'waits'
    if (lost.length > 0) return 'fails over'
    if (sales.some(({ node }) => node !== first.node)) return 'moves'
    return successor > 0 || outageMs > pauseMs ? 'pauses' : 'continues'
  }
  return {
    result: result(),
    outageSeconds: outageMs / 1000,
    lostOrders: lost.length,
    lostSeconds: lost.length > 0 ? (lost.at(-1)!.acknowledgedMs - lost[0]!.acknowledgedMs) / 1000 : 0,
    startSeconds:
      successor > 0 ? (sales[successor]!.startedMs - sales[successor - 1]!.acknowledgedMs) / 1000 : undefined,
  }
}

export function outcomeText({ result, outageSeconds, lostOrders, lostSeconds, startSeconds }: Outcome): string {
  const start = startSeconds === undefined ? '' : `, PostgreSQL started after ${startSeconds.toFixed(1)} s`
  return `${result}: outage ${outageSeconds.toFixed(1)} s${start}, ${lostOrders} orders lost (${lostSeconds.toFixed(1)} s)`
}
