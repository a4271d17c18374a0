import { FairSemaphore } from '../../../../mesh/concurrency/fair-semaphore.ts'
import type { ListLogFiles } from '../../../worker/log/log-file.ts'
import { heartbeatMs, type NodeItem, scanLimitMs } from './peer-rpc.ts'
import type { Query } from './query.ts'
import { type Positions, Scan } from './scan.ts'
import { maxTailLines } from './shared/results.ts'

const followIntervalMs = 1000
const linesPerWrite = 100
/** A scan holds its place only while it reads the disk, never while it waits for a reader. */
const scans = new FairSemaphore(2, 1)

/** Searches this node's logs. To follow them, it scans what was added, so it also finds pods that start later. */
export async function* searchNode(
  listFiles: ListLogFiles,
  query: Query,
  signal: AbortSignal,
): AsyncGenerator<NodeItem[]> {
  const positions: Positions = new Map()
  let sentMs = Number.NEGATIVE_INFINITY
  for (let { tail } = query; !signal.aborted; tail = maxTailLines) {
    const endMs = performance.now() + scanLimitMs
    const scan = new Scan({ ...query, tail }, positions, () => signal.aborted || performance.now() > endMs)
    const result = await scans.run(query.namespace, async () => (signal.aborted ? undefined : scan.run(listFiles)))
    if (!result) return
    const { lines, summary } = result
    const hasNews = lines.length > 0 || summary.isTimedOut || summary.damagedFiles > 0
    while (lines.length > 0) yield lines.splice(0, linesPerWrite).map((line) => ({ line }))
    if (hasNews || performance.now() - sentMs > heartbeatMs) {
      yield [{ summary }]
      sentMs = performance.now()
    }
    if (!query.follow) return
    await Bun.sleep(followIntervalMs)
  }
}
