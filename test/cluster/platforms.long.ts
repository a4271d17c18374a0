/** Small platforms come and go. PLATFORMS: how many, 300 by default. */
import { expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { processUse, untilMemoryRests } from '../lab/process-use.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

const first = 100
const all = Number(process.env.PLATFORMS ?? 300)
const together = 30
const patienceMs = 1800_000

/** Its objects, by where each is sent. */
function platform(namespace: string): Record<string, object> {
  const [metadata, labels] = [{ name: 'web' }, { app: 'web' }]
  const data = { volumes: [claimed('data')], mounts: [{ name: 'data', mountPath: '/data' }] }
  const template = {
    metadata: { labels },
    spec: scriptPod('web', 'trap exit TERM; sleep 3600 & wait', data).spec,
  }
  const job = { template: { spec: scriptPod('job', 'true', { restartPolicy: 'Never', mounts: [] }).spec } }
  const within = `namespaces/${namespace}`
  return {
    'api/v1/namespaces': { metadata: { name: namespace } },
    [`api/v1/${within}/persistentvolumeclaims`]: { ...claim('data'), metadata: { name: 'data' } },
    [`apis/apps/v1/${within}/deployments`]: { metadata, spec: { selector: { matchLabels: labels }, template } },
    [`api/v1/${within}/services`]: { metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    [`apis/batch/v1/${within}/jobs`]: { metadata, spec: job },
  }
}

/** Through `kubectl proxy` at that socket: a kubectl for each step would take as much of the processors as the platform. */
async function comeAndGo(unix: string, namespace: string): Promise<void> {
  const ask = (path: string, request?: RequestInit) => fetch(`http://localhost/${path}`, { unix, ...request })
  const change = async (method: string, path: string, object = {}) => {
    const headers = { 'content-type': 'application/json' }
    const answer = await ask(path, { method, headers, body: JSON.stringify(object) })
    const text = await answer.text()
    if (!answer.ok) throw new Error(`${method} ${path}: ${text}`)
  }
  const untilSays = (path: string, words: string) => {
    const says = async () => (await (await ask(path)).text()).includes(words) || Bun.sleep(1000).then(() => false)
    return until(`${path} says ${words}`, says, patienceMs)
  }
  for (const [path, object] of Object.entries(platform(namespace))) await change('POST', path, object)
  await untilSays(`apis/apps/v1/namespaces/${namespace}/deployments/web`, '"readyReplicas":1')
  await untilSays(`apis/batch/v1/namespaces/${namespace}/jobs/web`, '"succeeded":1')
  await change('DELETE', `api/v1/namespaces/${namespace}`)
  await untilSays(`api/v1/namespaces/${namespace}`, '"NotFound"')
}

/** What a new node holds at rest, after that many. */
async function useAfter(count: number): Promise<{ ownMb: number; files: number }> {
  const lab = await Lab.forTest(`platforms-${count}`)
  let proxy: Bun.Subprocess | undefined
  try {
    const server = await lab.publicServer('s1', 1, { flags: ['--dht', 'none'], images: ['busybox'] })
    await server.up()
    const socket = join(server.directory, 'proxy.sock')
    const command = ['kubectl', '--kubeconfig', server.kubeconfig, 'proxy', '--unix-socket', socket]
    proxy = Bun.spawn(server.host.command(command), { stdout: 'ignore' })
    await until('the proxy listens', () => existsSync(socket))
    await tell(server, 'at the start')
    let made = 0
    const follow = async () => {
      while (made < count) {
        const number = ++made
        await comeAndGo(socket, `platform-${number}`)
        if (number % 100 === 0) await tell(server, `at ${number} of ${count}`)
      }
    }
    await Promise.all(Array.from({ length: together }, follow))
    await untilMemoryRests()
    return await tell(server, `at rest after ${count}`)
  } finally {
    proxy?.kill()
    await lab.close()
  }
}

async function tell({ pid }: Server, when: string): Promise<{ ownMb: number; files: number }> {
  // Each table of the history is open, for as long as that is kept.
  const open = await run(['find', `/proc/${pid}/fd`, '-type', 'l', '!', '-lname', '*.table', '-printf', '.'])
  const [{ rssMb, ownMb }, files] = [processUse(pid!), open.stdout.length]
  console.log(
    `${when}: ${rssMb.toFixed(0)} MB, ${ownMb.toFixed(0)} without pages of files; ${files} open files beside tables`,
  )
  return { ownMb, files }
}

test(
  `after ${all} small platforms came and went a node is where one is after ${first}`,
  async () => {
    const both = [useAfter(first), useAfter(all)] as const
    // Each removes its lab, also when the other has failed.
    await Promise.allSettled(both)
    const [early, late] = await Promise.all(both)
    expect(late.ownMb).toBeLessThan(early.ownMb * 1.2)
    expect(late.files).toBeLessThan(early.files * 1.2)
  },
  24 * 3600_000,
)
