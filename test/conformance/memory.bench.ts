/**
 * The memory of three voters at rest, before and after Kubernetes' conformance tests, and of one server with 30 pods.
 *
 *     scripts/bench memory [--focus REGEXP] [--processes 6] [--minutes N] [--rest-minutes 11] [--heap DIRECTORY]
 *
 * The tests run once, or repeatedly for `--minutes`. The first server's memory is divided as in `scripts/bench resident`.
 * With `--heap`, that server runs from source, and its heap is summarized and saved before and after the tests. Snapshots
 * take memory, so such a run compares only the live heap.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { probedExecutable } from '../api-bench/profile/probed-node.ts'
import { type AllocatorDump, residentMemory } from '../api-bench/profile/resident-memory.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { processUse, untilMemoryRests } from '../lab/process-use.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { summarizeHeap } from '../memory/heap-summary.ts'
import { TestedCluster } from './cluster.ts'
import { build } from './programs.ts'
import { conformanceRuns } from './run.ts'

const { values } = parseArgs({
  options: {
    focus: { type: 'string', default: '\\[Conformance\\]' },
    processes: { type: 'string', default: `${conformanceRuns.atOnce.processes}` },
    minutes: { type: 'string', default: '0' },
    'rest-minutes': { type: 'string' },
    heap: { type: 'string' },
  },
})
const pods = 30
const probed = probedExecutable({ dumpsJit: false, compiled: values.heap ? undefined : builtExecutable })

const rest = (): Promise<void> =>
  values['rest-minutes'] ? Bun.sleep(Number(values['rest-minutes']) * 60_000) : untilMemoryRests()

/** Prints each server's memory, and returns the largest resident size in megabytes. */
function reportResident(when: string, servers: readonly Server[]): number {
  const uses = servers.map(({ pid }) => processUse(pid!))
  const each = uses.map(({ rssMb, ownMb }) => `${rssMb.toFixed(0)} MB (${ownMb.toFixed(0)})`)
  console.log(`${when}: ${each.join(', ')}`)
  return Math.round(Math.max(...uses.map(({ rssMb }) => rssMb)))
}

/** Returns megabytes: resident, or with `--heap` live. */
async function measureAtRest(when: 'before' | 'after', servers: readonly Server[]): Promise<number> {
  await rest()
  const residentMb = reportResident(`at rest ${when} the tests`, servers)
  console.table(residentMemory(servers[0]!.pid!, (await (await probed.probe('allocator')).json()) as AllocatorDump))
  if (!values.heap) return residentMb
  const snapshot = await (await probed.probe('heap')).text()
  await Bun.write(join(values.heap, `${when}.heapsnapshot`), snapshot)
  const { liveMb, text } = summarizeHeap(JSON.parse(snapshot))
  console.log(text)
  return Math.round(liveMb)
}

async function measureAlone(): Promise<string> {
  const lab = await Lab.forTest('memory-alone')
  try {
    const server = await lab.publicServer('s1', 1, { flags: ['--dht', 'none'], images: ['busybox'] })
    await server.up()
    const all = Array.from({ length: pods }, (_, index) => scriptPod(`pod-${index}`, 'exec sleep 3600', { mounts: [] }))
    await server.kubectl(['create', '-f', '-'], { stdin: manifest(...all), timeoutMs: 600_000 })
    await server.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=10m'], { timeoutMs: 660_000 })
    await rest()
    return `alone ${reportResident(`alone with ${pods} pods, at rest`, [server])} MB`
  } finally {
    await lab.close()
  }
}

async function measureTested(): Promise<string> {
  const cluster = await TestedCluster.open('memory', 3, 'network', false, probed.executable)
  try {
    const before = await measureAtRest('before', cluster.servers)
    const begin = performance.now()
    const minutes = () => (performance.now() - begin) / 60_000
    const runs = [{ ...conformanceRuns.atOnce, processes: Number(values.processes) }, conformanceRuns.alone]
    let passed = 0
    let failed = 0
    let tested = 0
    do {
      for (const run of runs) {
        const report = await cluster.run({ focus: values.focus, ...run, mayBeEmpty: true })
        passed += report.passed
        failed += report.failures.length
        tested = reportResident(`after ${minutes().toFixed(0)} minutes of tests`, cluster.servers)
      }
    } while (minutes() < Number(values.minutes))
    const after = await measureAtRest('after', cluster.servers)
    const sizes = values.heap
      ? `live before ${before} MB, live after ${after} MB`
      : `three ${before} MB, tested ${tested} MB, rested ${after} MB`
    return `${sizes}, ratio ${(after / before).toFixed(2)}, passed ${passed}, failed ${failed}`
  } finally {
    await cluster.close()
  }
}

await build()
console.log('resident, and in brackets without the pages of files, which the kernel may drop')
const parts = values.heap ? [measureTested()] : [measureAlone(), measureTested()]
// Each removes its lab, also when the other has failed.
await Promise.allSettled(parts)
console.log(`memory: ${(await Promise.all(parts)).join(', ')}`)
process.exit(0)
