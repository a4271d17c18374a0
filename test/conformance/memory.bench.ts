/**
 * `scripts/bench memory [--minutes 60]`: what agents hold at rest, alone with 30 pods and as three voters; and the three again after
 * Kubernetes' own tests have run on them for that long, and after they have rested from it.
 */
import { parseArgs } from 'node:util'
import { Lab } from '../lab/lab.ts'
import { processUse, untilMemoryRests } from '../lab/process-use.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { TestedCluster } from './cluster.ts'
import { build } from './programs.ts'
import { conformanceRuns } from './run.ts'

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '60' } } })
const pods = 30

/** Gives the most that one of them holds. */
function tell(when: string, servers: readonly Server[]): string {
  const uses = servers.map(({ pid }) => processUse(pid!))
  const each = uses.map(({ rssMb, ownMb }) => `${rssMb.toFixed(0)} MB (${ownMb.toFixed(0)})`)
  console.log(`${when}: ${each.join(', ')}`)
  return `${Math.max(...uses.map(({ rssMb }) => rssMb)).toFixed(0)} MB`
}

async function measureAlone(): Promise<string> {
  const lab = await Lab.forTest('memory-alone')
  try {
    const server = await lab.publicServer('s1', 1, { flags: ['--dht', 'none'], images: ['busybox'] })
    await server.up()
    const all = Array.from({ length: pods }, (_, index) => scriptPod(`pod-${index}`, 'exec sleep 3600', { mounts: [] }))
    await server.kubectl(['create', '-f', '-'], { stdin: manifest(...all), timeoutMs: 600_000 })
    await server.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=10m'], { timeoutMs: 660_000 })
    await untilMemoryRests()
    return tell(`alone with ${pods} pods, at rest`, [server])
  } finally {
    await lab.close()
  }
}

async function measureTested(): Promise<string> {
  const cluster = await TestedCluster.open('memory', 3)
  try {
    await untilMemoryRests()
    const before = tell('three voters, at rest', cluster.servers)
    const begin = performance.now()
    const minutes = () => (performance.now() - begin) / 60_000
    let tested = before
    for (let turn = 0; minutes() < Number(values.minutes); turn++) {
      await cluster.run({ focus: '\\[Conformance\\]', ...conformanceRuns[turn % 2 === 0 ? 'atOnce' : 'alone'] })
      tested = tell(`after ${minutes().toFixed(0)} minutes of tests`, cluster.servers)
    }
    await untilMemoryRests()
    return `three ${before}, tested ${tested}, rested ${tell('at rest again', cluster.servers)}`
  } finally {
    await cluster.close()
  }
}

await build()
console.log('resident, and in brackets without the pages of files, which the kernel may drop')
const both = [measureAlone(), measureTested()]
// Each removes its lab, also when the other has failed.
await Promise.allSettled(both)
const [alone, tested] = await Promise.all(both)
console.log(`memory: alone ${alone}, ${tested}`)
process.exit(0)
