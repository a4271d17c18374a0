/**
 * The main thread's heap on a complete node with 21,000 ConfigMaps. Chrome's developer tools open the snapshot.
 *
 *     scripts/bench heap [--out FILE.heapsnapshot]
 */
import { parseArgs } from 'node:util'
import { processUse } from '../../lab/process-use.ts'
import { summarizeHeap } from '../../memory/heap-summary.ts'
import { creates } from '../comparison/loads.ts'
import { startProbedNode } from './probed-node.ts'

const { values } = parseArgs({ options: { out: { type: 'string' } } })
if (!Bun.which('h2load')) throw new Error('this needs: apt-get install nghttp2-client')
/** Longer than the allocator's delay before it returns free pages. */
const purgeMs = 10_000
const node = await startProbedNode({ dumpsJit: false })
const ownMb = (): string => `${processUse(node.pid).ownMb.toFixed(0)} MB`
try {
  const started = ownMb()
  const { refused } = await creates(32, 21_000)(node)
  if (refused > 0) throw new Error(`${refused} creates were rejected`)
  const loaded = ownMb()
  await node.probe('collect')
  await Bun.sleep(purgeMs)
  const collected = ownMb()
  const snapshot = await (await node.probe('heap')).text()
  if (values.out) await Bun.write(values.out, snapshot)
  const { liveMb, text } = summarizeHeap(JSON.parse(snapshot))
  console.log(text)
  const live = liveMb.toFixed(0)
  console.log(
    `heap: live ${live} MB, at the start ${started}, after the load ${loaded}, after a collection ${collected}`,
  )
} finally {
  await node.stop()
}
process.exit(0)
