import { strict as assert } from 'node:assert'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { diskBytes } from '../../mesh/hypercore-store/test/disk-bytes.ts'
import { compactStorageLevel } from '../../mesh/log/codec/feature-level.ts'
import { openLoneVoter, testVoter } from '../../mesh/log/test/lone-voter.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { decodeTransaction } from '../../mesh/store/operation.ts'
import { ReplicatedStore } from '../../mesh/store/replicated/replicated.ts'
import { isRetentionDue } from '../../mesh/store/replicated/retention-schedule.ts'
import type { Transaction } from '../../mesh/store/store.ts'

/**
 * Ten years of a cluster on one voter's disk, by its operations and a clock of its own; nobody waits for the time to pass. `DAYS` runs a
 * share of them and reckons the rest: once the tree of the newest million blocks is full, a day adds what the last ones did.
 */
const years = 10
// With fewer than 40 days, the case with operators has too few blocks to extrapolate from.
const days = Number(process.env.DAYS ?? 40)
/** Moments that are written together: sooner done, but fewer writes to the disk than in truth. */
const together = Number(process.env.TOGETHER ?? 50)
/** Half of a 16 GB card. */
const maxBytes = 8e9

const dayMs = 24 * 3_600_000
const nodes = 3
const leaseMs = 30_000
const statusMs = 5 * 60_000
const operatorMs = 2000
const hourMs = 3_600_000
const samples = 8

const root = mkdtempSync(join(process.env.DISK ?? tmpdir(), 'skein-ten-years-'))

let counter = 0
let moment = 0

/** Moments that are written together must not share a block, so the author tells them apart. */
function batchClassOf(payload: Uint8Array): string {
  const transaction = decodeTransaction(payload)
  return `${transaction.class} ${transaction.author.user}`
}

function put(key: string, size: number, kind: Transaction['class']): Transaction {
  return {
    id: { origin: 'years', counter: ++counter },
    class: kind,
    author: { user: `user-${moment % together}`, peer: 'peer-1' },
    preconditions: [],
    changes: [{ key, value: Buffer.alloc(size, `${counter} `) }],
  }
}

/** What such a cluster writes at a moment; see the controller of Leases and the registration of nodes. */
function writesAt(ms: number, operators: number): Transaction[] {
  const each = (count: number, key: string, size: number) =>
    Array.from({ length: count }, (_, at) => put(`${key}/${at}`, size, 'transient'))
  return [
    ...(ms % leaseMs === 0 ? each(nodes, 'leases', 400) : []),
    ...(ms % statusMs === 0 ? each(nodes, 'nodes', 4000) : []),
    ...(ms % operatorMs === 0 ? each(operators, 'operators', 500) : []),
    // Somebody changes something each hour.
    ...(ms % hourMs === 0 ? [put(`durable/${(ms / hourMs) % 50}`, 2000, 'durable')] : []),
  ]
}

const writtenBytes = (): number => Number(readFileSync('/proc/self/io', 'utf8').match(/^write_bytes: (\d+)/m)![1])

const mb = (bytes: number) => `${(bytes / 1e6).toFixed(0)} MB`

/** Returns the size on disk after ten years. With operators, it is right only once the tree is being pruned. */
async function measure(operators: number): Promise<number> {
  console.log(`${days} days of ${nodes} servers with ${operators} operators`)
  const directory = mkdtempSync(join(root, 'voter-'))
  let nowMs = Date.parse('2027-01-01T00:00:00Z')
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs }
  const open = async () => {
    const log = await openLoneVoter({
      directory: join(directory, 'log'),
      ...testVoter,
      clock,
      batchClassOf,
      logger: silentLogger,
    })
    return {
      log,
      store: await ReplicatedStore.open({
        log,
        viewFile: join(directory, 'view.sqlite'),
        clock,
        logger: silentLogger,
      }),
    }
  }
  const { log, store } = await open()
  await log.raiseFeatureLevel(compactStorageLevel)
  const writtenBefore = writtenBytes()
  const kept: { day: number; bytes: number; written: number }[] = []
  const startMs = nowMs
  const endMs = startMs + days * dayMs
  const stepMs = operators > 0 ? operatorMs : leaseMs
  let retained = { counter, atMs: nowMs }
  let commits: Promise<unknown>[] = []
  for (moment = 0; nowMs < endMs; moment++) {
    nowMs += stepMs
    commits.push(...writesAt(nowMs, operators).map((transaction) => store.commit(transaction)))
    if (moment % together === 0) {
      await Promise.all(commits)
      commits = []
    }
    const isMinute = nowMs % 60_000 === 0
    if (isMinute && isRetentionDue(counter - retained.counter, nowMs - retained.atMs, false)) {
      retained = { counter, atMs: nowMs }
      await store.retain()
    }
    if (nowMs - startMs >= ((kept.length + 1) * days * dayMs) / samples) {
      const day = (nowMs - startMs) / dayMs
      kept.push({ day, bytes: diskBytes(directory), written: writtenBytes() - writtenBefore })
    }
  }
  await Promise.all(commits)
  const blocks = log.length
  await store.close()
  await log.close()
  const beginMs = performance.now()
  const again = await open()
  const openedMs = performance.now() - beginMs
  await again.store.close()
  await again.log.close()
  const [middle, last] = [kept.at(-3)!, kept.at(-1)!]
  const growthADay = Math.max(0, (last.bytes - middle.bytes) / (last.day - middle.day))
  const writtenADay = (last.written - middle.written) / (last.day - middle.day)
  const reckoned = last.bytes + growthADay * (years * 365 - last.day)
  console.log(
    `measured: ${blocks} blocks; at the end ${mb(writtenADay)} written a day; opened in ${openedMs.toFixed(0)} ms`,
  )
  console.log(`on the disk: ${kept.map(({ day, bytes }) => `${mb(bytes)} on day ${day.toFixed(0)}`).join(', ')}`)
  // With operators, the growth can be extrapolated only once the tree is being pruned.
  if (operators === 0 || blocks > 1.5 * 2 ** 20)
    assert.ok(reckoned < maxBytes, `${mb(reckoned)} after ${years} years exceed the limit of ${mb(maxBytes)}`)
  return reckoned
}

try {
  const [idle, busy] = [await measure(0), await measure(5)]
  console.log(`ten-years: idle ${mb(idle)}, with five operators ${mb(busy)}`)
} finally {
  rmSync(root, { recursive: true, force: true })
}
