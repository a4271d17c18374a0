/**
 * A program for a host of the lab: connects to each `host:port` of its arguments every 25 ms until its input ends, a minute at
 * most. Then it prints for each the longest time without a connection, and from the first that failed to the last.
 */
import { connect } from 'node:net'
import { parseEndpoint } from '../../mesh/swarm/endpoint.ts'

const patienceMs = 900
const targets = process.argv.slice(2).map((text) => ({ text, good: [performance.now()], bad: [] as number[] }))

const knocking = setInterval(() => {
  for (const { text, good, bad } of targets) {
    const atMs = performance.now()
    const socket = connect(parseEndpoint(text))
    const end = (times: number[], timeMs: number) => {
      clearTimeout(timer)
      times.push(timeMs)
      socket.destroy()
    }
    const timer = setTimeout(() => end(bad, atMs), patienceMs)
    socket.on('connect', () => end(good, performance.now())).on('error', () => end(bad, atMs))
  }
}, 25)

console.log('knocking')
await Promise.race([Bun.stdin.text(), Bun.sleep(60_000)])
clearInterval(knocking)
const endMs = performance.now()
await Bun.sleep(patienceMs)
for (const { text, good, bad } of targets) {
  const gapMs = Math.max(...good.map((atMs, index) => (good[index + 1] ?? endMs) - atMs))
  const failingMs = bad.length === 0 ? 0 : Math.max(...bad) - Math.min(...bad)
  console.error(`  ${text}: no connection for ${Math.round(gapMs)} ms, some failed for ${Math.round(failingMs)} ms`)
}
process.exit(0)
