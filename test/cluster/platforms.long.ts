/** Small platforms come and go, ten at a time. PLATFORMS: how many, 10,000 by default. */
import { afterAll, expect, test } from 'bun:test'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { processUse } from '../lab/process-use.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

const first = 100
const all = Number(process.env.PLATFORMS ?? 10_000)
const together = 10
/** One ten comes while another goes. */
const lanes = ['a', 'b']
/** Until watches' events are forgotten, and Bun has made the last of its collections at rest. */
const restMs = 11 * 60_000
const patienceMs = 1800_000

let lab: Lab | undefined
afterAll(() => lab?.close(), 600_000)

function platform(namespace: string, lane: string): object[] {
  const [metadata, labels] = [{ name: 'web', namespace, labels: { lane } }, { app: 'web' }]
  const data = { volumes: [claimed('data')], mounts: [{ name: 'data', mountPath: '/data' }] }
  const template = {
    metadata: { labels },
    spec: scriptPod('web', 'exec sleep 3600', { ...data, terminationGracePeriodSeconds: 1 }).spec,
  }
  const job = { template: { spec: scriptPod('job', 'true', { restartPolicy: 'Never', mounts: [] }).spec } }
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels: { lane } } },
    { ...claim('data'), metadata: { name: 'data', namespace } },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: job },
  ]
}

async function comeAndGo(server: Server, lane: string, from: number): Promise<void> {
  const objects = Array.from({ length: together }, (_, index) => platform(`platform-${from + index}`, lane)).flat()
  const patiently = { timeoutMs: patienceMs }
  await server.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(...objects), ...patiently })
  const path = 'jsonpath={range .items[*].status}{.readyReplicas}{.succeeded}{end}'
  const done = async () => {
    await Bun.sleep(2000)
    return server.kubectl(['get', 'deployments,jobs', '-A', '-l', `lane=${lane}`, '-o', path], patiently)
  }
  await untilEqual('each runs, and its job is done', done, '11'.repeat(together), patienceMs)
  await server.kubectl(['delete', 'namespaces', '-l', `lane=${lane}`], patiently)
}

test(
  `after ${all} small platforms came and went a node is where it was after ${first}`,
  async () => {
    lab = await Lab.forTest('platforms')
    const server = await lab.publicServer('s1', 1, { flags: ['--dht', 'none'], images: ['busybox'] })
    await server.up()
    const tell = async (when: string) => {
      // Each table of the history is open, for as long as that is kept.
      const open = await run(['find', `/proc/${server.pid}/fd`, '-type', 'l', '!', '-lname', '*.table', '-printf', '.'])
      const use = { rssMb: processUse(server.pid!).rssMb, files: open.stdout.length }
      console.log(`${when}: ${use.rssMb.toFixed(0)} MB, ${use.files} open files beside tables`)
      return use
    }
    let made = 0
    const useAfter = async (count: number) => {
      const follow = async (lane: string) => {
        while (made < count) {
          const from = made
          made += together
          await comeAndGo(server, lane, from)
          if (from % 100 === 0) await tell(`at ${from}`)
        }
      }
      await Promise.all(lanes.map(follow))
      await Bun.sleep(restMs)
      return tell(`at rest after ${count}`)
    }
    await tell('at the start')
    const early = await useAfter(first)
    const late = await useAfter(all)
    expect(late.rssMb).toBeLessThan(early.rssMb * 1.2)
    expect(late.files).toBeLessThan(early.files * 1.2)
  },
  24 * 3600_000,
)
