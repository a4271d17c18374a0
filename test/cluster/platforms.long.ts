import { afterAll, expect, test } from 'bun:test'
import { readdirSync } from 'node:fs'
import { Lab } from '../lab/lab.ts'
import { processUse } from '../lab/process-use.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'

const first = 100
const all = Number(process.env.PLATFORMS ?? 10_000)
const atOnce = 5
/** Until watches' events are forgotten, and the heap has shrunk. */
const restMs = 7 * 60_000

let lab: Lab | undefined
afterAll(() => lab?.close(), 600_000)

function platform(): string {
  const [metadata, labels] = [{ name: 'web' }, { app: 'web' }]
  const data = { volumes: [claimed('data')], mounts: [{ name: 'data', mountPath: '/data' }] }
  const template = {
    metadata: { labels },
    spec: scriptPod('web', 'exec sleep 3600', { ...data, terminationGracePeriodSeconds: 1 }).spec,
  }
  const job = { template: { spec: scriptPod('job', 'true', { restartPolicy: 'Never', mounts: [] }).spec } }
  return manifest(
    claim('data'),
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: job },
  )
}

async function comeAndGo(server: Server, namespace: string): Promise<void> {
  await server.kubectl(['create', 'namespace', namespace])
  await server.kubectl(['-n', namespace, 'create', '--validate=false', '-f', '-'], { stdin: platform() })
  await server.kubectl(['-n', namespace, 'rollout', 'status', 'deployment/web'])
  await server.kubectl(['-n', namespace, 'wait', '--for=condition=Complete', 'job/web', '--timeout=170s'])
  await server.kubectl(['delete', 'namespace', namespace])
}

test(
  `after ${all} small platforms came and went a node is where it was after ${first}`,
  async () => {
    lab = await Lab.forTest('platforms')
    const server = await lab.publicServer('s1', 1, { images: ['busybox'] })
    await server.up()
    let made = 0
    const useAfter = async (count: number) => {
      const one = async () => {
        while (made < count) await comeAndGo(server, `platform-${made++}`)
      }
      await Promise.all(Array.from({ length: atOnce }, one))
      await Bun.sleep(restMs)
      const use = { rssMb: processUse(server.pid!).rssMb, files: readdirSync(`/proc/${server.pid}/fd`).length }
      console.log(`after ${count}: ${use.rssMb.toFixed(0)} MB, ${use.files} open files`)
      return use
    }
    const early = await useAfter(first)
    expect((await useAfter(all)).rssMb).toBeLessThan(early.rssMb * 1.2)
  },
  24 * 3600_000,
)
