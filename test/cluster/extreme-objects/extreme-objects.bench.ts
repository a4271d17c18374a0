/**
 * The response time of /livez while a node with 1 GB gets objects at their limits. It starts no seed after the given time.
 *
 *     scripts/bench extreme-objects [--seconds 90] [--seed 1]
 */
import { parseArgs } from 'node:util'
import { quantile } from '../../../scripts/benchmark/quantile.ts'
import { withCappedNode } from './capped-node.ts'
import { Trial } from './trial.ts'

const { values } = parseArgs({
  options: { seconds: { type: 'string', default: '90' }, seed: { type: 'string', default: '1' } },
})

/** A process of its own, so that building the objects does not count. */
const probe = `for (;; await Bun.sleep(50)) {
  const startMs = performance.now()
  const isLive = await fetch('https://127.0.0.1:6443/livez', { tls: { rejectUnauthorized: false } }).then(({ ok }) => ok, () => false)
  console.log(String(isLive ? performance.now() - startMs : Infinity))
}`

await withCappedNode(async (node) => {
  const trial = new Trial(node)
  await trial.prepare()
  const all: number[] = []
  const endMs = performance.now() + Number(values.seconds) * 1000
  for (let seed = Number(values.seed); performance.now() < endMs; seed++) {
    const prober = Bun.spawn(node.server.host.command([process.execPath, '-e', probe]), {
      env: { PATH: process.env.PATH },
    })
    await trial.run(seed).finally(() => prober.kill())
    const timesMs = (await prober.stdout.text()).trim().split('\n').map(Number.parseFloat)
    all.push(...timesMs)
    console.log(
      `seed ${seed}: slowest /livez ${Math.max(...timesMs).toFixed(0)} ms, peak ${node.peakMb().toFixed(0)} MB`,
    )
  }
  await trial.searchLog()
  for (const failure of trial.failures) console.log(failure)
  process.exitCode = Number(trial.failures.length > 0)
  const [p99, slowest] = [quantile(all, 0.99), Math.max(...all)].map(Math.round)
  const { stored, refused } = trial.counts
  console.log(
    `extreme-objects: /livez p99 ${p99} ms, slowest ${slowest} ms, peak ${node.peakMb().toFixed(0)} MB, stored ${stored}, refused ${refused}`,
  )
})
