import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shimLibrary } from '../../mesh/hypercore-store/test/shim.ts'
import { quantile } from '../../scripts/benchmark/quantile.ts'
import { Lab } from '../lab/lab.ts'
import { leaderOf } from '../lab/leader.ts'
import { processUse } from '../lab/process-use.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'

const minutes = Number(process.env.MINUTES ?? 3)
/** Half a core and 1 GB, for agent, containerd and shims. The pods themselves only sleep. */
const limits: Record<string, Record<string, string>> = existsSync('/sys/fs/cgroup/cgroup.controllers')
  ? { '': { 'cpu.max': '5000 10000', 'memory.max': '1000M' } }
  : { cpu: { 'cpu.cfs_period_us': '10000', 'cpu.cfs_quota_us': '5000' }, memory: { 'memory.limit_in_bytes': '1000M' } }
const cgroupIn = (hierarchy: string) => join('/sys/fs/cgroup', hierarchy, `skein-limits-${process.pid}`)
const cgroups = Object.keys(limits).map(cgroupIn)

let lab: Lab | undefined
afterAll(async () => {
  await lab?.close()
  for (const cgroup of cgroups.filter(existsSync)) rmdirSync(cgroup)
}, 600_000)

function confine(pid: number): void {
  for (const [hierarchy, values] of Object.entries(limits)) {
    mkdirSync(cgroupIn(hierarchy))
    for (const [file, value] of Object.entries({ ...values, 'cgroup.procs': `${pid}` })) {
      writeFileSync(join(cgroupIn(hierarchy), file), value)
    }
  }
}

function killedForMemory(): number {
  const files = cgroups.flatMap((cgroup) => ['memory.events', 'memory.oom_control'].map((file) => join(cgroup, file)))
  return Number(/^oom_kill (\d+)/m.exec(readFileSync(files.find(existsSync)!, 'utf8'))![1])
}

test(
  `a small board with 20 pods and syncs of 20 ms leads three voters for ${minutes} minutes`,
  async () => {
    lab = await Lab.forTest('board')
    const equipment = { flags: ['--dht', 'none'], images: ['busybox'] }
    const board = await lab.publicServer('s1', 1, equipment)
    const others = [await lab.publicServer('s2', 2, equipment), await lab.publicServer('s3', 3, equipment)]
    board.env = { LD_PRELOAD: await shimLibrary(), SHIM_DIRECTORY: board.dataDirectory, SHIM_SLOW_SYNC_MS: '20' }
    await board.start()
    confine(board.pid!)
    await board.ready()
    await board.writeKubeconfig()
    const pods = Array.from({ length: 20 }, (_, n) => scriptPod(`pod-${n}`, 'exec sleep 86400', { mounts: [] }))
    await board.kubectl(['create', '-f', '-'], { stdin: manifest(...pods) })
    await board.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=170s'])
    await board.pack(others)
    await Promise.all(others.map((server) => server.up()))
    await until('three voters', async () => (await board.status())?.quorum?.voters.length === 3)
    const { term } = (await board.status())!.quorum!

    const timesMs: number[] = []
    for (let round = 0; round < minutes * 2; round++) {
      await Bun.sleep(30_000)
      await board.kubectl(['create', 'configmap', `round-${round}`])
      const beginMs = performance.now()
      expect((await board.kubectl(['get', 'pods'])).match(/Running/g)).toHaveLength(20)
      timesMs.push(performance.now() - beginMs)
    }
    const [p50, p90] = [0.5, 0.9].map((share) => quantile(timesMs, share).toFixed(0))
    console.log(
      `kubectl get pods: p50 ${p50} ms, p90 ${p90} ms; the agent has ${processUse(board.pid!).rssMb.toFixed(0)} MB`,
    )
    expect(killedForMemory()).toBe(0)
    expect([(await leaderOf([board, ...others])).name, (await board.status())?.quorum?.term]).toEqual([
      board.name,
      term,
    ])
  },
  (minutes * 2 + 20) * 60_000,
)
