/** `scripts/bench snapshots [PODS]`: what the daily snapshot and the weekly trial cost a node, in processor time of all threads. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock as clock } from '../../../../../mesh/clock/clock.ts'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { put } from '../../../../../mesh/store/test/put.ts'
import { benchPod } from '../../../../../test/api-bench/bench-pod.ts'
import { assignmentOf } from '../test/assignment.ts'
import { openStore } from '../test/open-store.ts'
import { SnapshotRepository } from './repository.ts'

const pods = Number(process.argv[2] ?? 10_000)
const root = mkdtempSync(join(tmpdir(), 'skein-bench-'))
const { store, close } = await openStore(root, 1)
let stateBytes = 0
for (let at = 0; at < pods; at += 100) {
  const values = Array.from({ length: 100 }, () =>
    JSON.stringify(benchPod({ name: crypto.randomUUID(), uid: crypto.randomUUID() })),
  )
  stateBytes += values.join('').length
  await Promise.all(values.map((value, index) => store.commit(put(`pods/${at + index}`, value))))
}
const keyring = await createKeyring('bench', Date.now())
const liveKeyring = new LiveKeyring(keyring)
const stock = new SnapshotRepository({
  store,
  liveKeyring,
  assignment: assignmentOf('s1', 0, true),
  clock,
  log,
  folder: join(root, 'snapshots'),
})

/** The median of five. */
async function processorMs(work: () => Promise<unknown>): Promise<number> {
  const runs: number[] = []
  while (runs.length < 5) {
    const before = process.cpuUsage()
    await work()
    const { user, system } = process.cpuUsage(before)
    runs.push(Math.round((user + system) / 1000))
  }
  return runs.sort((a, b) => a - b)[2]!
}

const takeMs = await processorMs(() => stock.take())
const trialMs = await processorMs(() => stock.check())
console.log(`snapshots: stateMB ${(stateBytes / 1e6).toFixed(1)}, takeMs ${takeMs}, trialMs ${trialMs}`)
await close()
rmSync(root, { recursive: true, force: true })
