/** Pods are made, crash, are resized and deleted, round after round. SKEIN_CHURN_PODS: how many, 500 by default. */

import { afterAll, expect, test } from 'bun:test'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stateDirectoryOf } from '../../agent/worker/runtime/state-directory.ts'
import { podCgroups } from '../lab/cgroups.ts'
import { output, run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { serverUse } from '../lab/process-use.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

const total = Number(process.env.SKEIN_CHURN_PODS ?? 500)
const atOnce = 25
const patienceMs = 900_000
/** Logs of all nodes of this machine lie together. */
const prefix = `churn-${process.pid}`
/** Kilobytes a pod, over the second half: what the whims of garbage collection come to. */
const maxSlope = 15

let lab: Lab
afterAll(() => lab?.close(), patienceMs)

function crashingPod(number: number): object {
  const script = '[ -e /own/again ] && exec sleep 3600; touch /own/again; exit 1'
  const mounts = [{ name: 'own', mountPath: '/own', subPath: 'part' }]
  const volumes = [{ name: 'own', emptyDir: { medium: 'Memory' } }]
  const pod = scriptPod(`${prefix}-${number}`, script, { mounts, volumes, terminationGracePeriodSeconds: 1 })
  pod.spec!.containers[0]!.resources = { requests: { cpu: '50m', memory: '16Mi' }, limits: { memory: '32Mi' } }
  return pod
}

async function churn(server: Server, first: number): Promise<void> {
  const stdin = manifest(...Array.from({ length: atOnce }, (_, index) => crashingPod(first + index)))
  const forAll = (...args: string[]) => server.kubectl([...args, '-f', '-'], { stdin, timeoutMs: patienceMs })
  const allSay = (fields: string, wanted: string) => {
    const path = `jsonpath={range .items[*].status.containerStatuses[0]}${fields}{end}`
    const holds = async () => {
      await Bun.sleep(2000)
      return (await server.kubectl(['get', 'pods', '-o', path])) === wanted.repeat(atOnce)
    }
    return until(`${fields} is ${wanted}`, holds, patienceMs)
  }
  await forAll('create', '--validate=false')
  await allSay('{.restartCount}{.ready}', '1true')
  const larger = { spec: { containers: [{ name: 'main', resources: { limits: { memory: '48Mi' } } }] } }
  await forAll('patch', '--subresource=resize', '-p', JSON.stringify(larger))
  await allSay('{.resources.limits.memory}', '48Mi')
  // Each kind of trace is seen while there are pods, or its absence would say nothing.
  if (first === 0) expect(Object.entries(await traces(server)).filter(([, all]) => all.length < atOnce)).toEqual([])
  await forAll('delete', ...(first % (2 * atOnce) === 0 ? [] : ['--force', '--grace-period=0']))
  // They would stay for an hour, as they should, and hide what else grows.
  await server.kubectl(['delete', '--raw', '/api/v1/namespaces/default/events'])
}

/** What pods have on the machine. A network namespace that is left keeps its link to the host, or its mount. */
async function traces({ host, dataDirectory }: Server): Promise<Record<string, string[]>> {
  const lines = (text: string) => text.split('\n').filter(Boolean)
  const find = async (...args: string[]) => lines((await run(['find', ...args])).stdout)
  const worker = join(dataDirectory, 'worker')
  const state = stateDirectoryOf(worker)
  const pids = lines(await output(['ip', 'netns', 'pids', host.name]))
  const mounts = lines(readFileSync('/proc/self/mounts', 'utf8')).map((line) => line.split(' ')[1]!)
  // The health probes have two devices and namespaces of their own.
  const veths = lines(await host.output(['ip', '-o', 'link', 'show', 'type', 'veth']))
  const ofProbes = veths.filter((line) => line.includes(' vethsk'))
  const probeIds = ofProbes.map((line) => /link-netnsid (\d+)/.exec(line)![1])
  return {
    mounts: mounts.filter((path) => path.startsWith(`${worker}/pods/`) || path.startsWith(`${state}/`)),
    cgroups: podCgroups(host.name),
    namespaces: lines(await host.output(['ip', 'netns', 'list-id'])).filter(
      (line) => !probeIds.includes(line.split(' ')[1]),
    ),
    links: veths.filter((line) => !ofProbes.includes(line)),
    addresses: await find(join(dataDirectory, 'network'), '-name', '10.42.*'),
    processes: lines((await run(['ps', '-o', 'comm=', ...pids])).stdout).filter((name) => /shim|runc/.test(name)),
    folders: ['pods', 'logs'].flatMap((name) => readdirSync(join(worker, name))),
    logs: await find('/var/log/pods', '/var/log/containers', '-maxdepth', '1', '-name', `*${prefix}-*`),
  }
}

/** Of the line that fits the second half best, in kilobytes a pod. */
function slopeOf(megabytes: number[]): number {
  const half = megabytes.slice(megabytes.length >> 1)
  const offsets = half.map((_, index) => index - (half.length - 1) / 2)
  const sum = (factors: number[]) => offsets.reduce((all, offset, index) => all + offset * factors[index]!, 0)
  return Math.round((sum(half) / sum(offsets) / atOnce) * 1024)
}

test(
  `${total} pods leave nothing behind, and the memory stays flat`,
  async () => {
    lab = await Lab.forTest('churn')
    const server = await lab.server('own', { flags: ['--dht', 'none'], images: ['busybox'] })
    await server.up()
    await server.kubectl(['wait', '--for=create', 'serviceaccount/default', '--timeout=100s'])
    const left = async () => {
      await Bun.sleep(1000)
      return Object.entries(await traces(server)).filter(([, all]) => all.length > 0)
    }
    const [agents, runtimes]: [number[], number[]] = [[], []]
    for (let done = atOnce; done <= total; done += atOnce) {
      await churn(server, done - atOnce)
      await untilEqual('what is left', left, [], patienceMs / 3)
      const { agent, containerd } = await serverUse(server)
      agents.push(agent.rssMb)
      runtimes.push(containerd.rssMb)
      console.log(`${done} pods: agent ${agent.rssMb.toFixed(0)} MB, containerd ${containerd.rssMb.toFixed(0)} MB`)
    }
    console.log(`kB a pod: agent ${slopeOf(agents)}, containerd ${slopeOf(runtimes)}`)
    // Of fewer, the whims of garbage collection are most of it.
    if (total >= 2000) expect(Math.max(slopeOf(agents), slopeOf(runtimes))).toBeLessThan(maxSlope)
  },
  12 * 3600_000,
)
