/** Workloads that come and go on one node, for churn.long.ts and churn.bench.ts. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stateDirectoryOf } from '../../agent/worker/runtime/state-directory.ts'
import { podCgroups } from '../lab/cgroups.ts'
import { output, run } from '../lab/command.ts'
import type { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

export const atOnce = 25
export const applicationsAtOnce = 10
const patienceMs = 900_000
/** All nodes of this machine share one folder of logs. */
const prefix = `churn-${process.pid}`

export async function startNode(lab: Lab): Promise<Server> {
  const server = await lab.server('own', { flags: ['--dht', 'none'], images: ['busybox'] })
  await server.up()
  await server.kubectl(['wait', '--for=create', 'serviceaccount/default', '--timeout=100s'])
  return server
}

function crashingPod(number: number): object {
  const script = '[ -e /own/again ] && exec sleep 3600; touch /own/again; exit 1'
  const mounts = [{ name: 'own', mountPath: '/own', subPath: 'part' }]
  const volumes = [{ name: 'own', emptyDir: { medium: 'Memory' } }]
  const pod = scriptPod(`${prefix}-${number}`, script, { mounts, volumes, terminationGracePeriodSeconds: 1 })
  pod.spec!.containers[0]!.resources = { requests: { cpu: '50m', memory: '16Mi' }, limits: { memory: '32Mi' } }
  return pod
}

/** Creates `atOnce` pods, lets them crash, resizes and deletes them, and waits until nothing is left. */
export async function churnPods(server: Server, first: number): Promise<void> {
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
  // Each kind of trace is seen while there are pods, or its absence would say nothing. Pods share their shims.
  const unseen = async () =>
    Object.entries(await traces(server)).filter(([kind, all]) => all.length < (kind === 'processes' ? 1 : atOnce))
  if (first === 0) await untilEqual('the traces that are missing', unseen, [])
  await forAll('delete', ...(first % (2 * atOnce) === 0 ? [] : ['--force', '--grace-period=0']))
  // They would stay for an hour, as they should, and hide what else grows.
  await server.kubectl(['delete', '--raw', '/api/v1/namespaces/default/events'])
  await untilNothingIsLeft(server)
}

function application(namespace: string): object[] {
  const [metadata, labels] = [{ name: 'web', namespace, labels: { churn: 'true' } }, { app: 'web' }]
  const data = { volumes: [claimed('web')], mounts: [{ name: 'web', mountPath: '/data' }] }
  const template = { metadata: { labels }, spec: scriptPod('web', 'trap exit TERM; sleep 3600 & wait', data).spec }
  const job = { template: { spec: scriptPod('job', 'true', { restartPolicy: 'Never', mounts: [] }).spec } }
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { ...claim('web'), metadata },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: job },
  ]
}

/** Creates and deletes `applicationsAtOnce` namespaces, each with a Deployment, a volume, a Service and a Job. */
export async function churnApplications(server: Server, first: number): Promise<void> {
  const kubectl = (args: string[], stdin?: string) => server.kubectl(args, { stdin, timeoutMs: patienceMs })
  const namespaces = Array.from({ length: applicationsAtOnce }, (_, index) => `${prefix}-${first + index}`)
  await kubectl(['create', '--validate=false', '-f', '-'], manifest(...namespaces.flatMap(application)))
  const all = ['--all-namespaces', '--selector=churn', `--timeout=${patienceMs}ms`]
  await kubectl(['wait', 'deployments', '--for=condition=Available', ...all])
  await kubectl(['wait', 'jobs', '--for=condition=Complete', ...all])
  await kubectl(['delete', 'namespace', ...namespaces])
  await untilNothingIsLeft(server)
}

function untilNothingIsLeft(server: Server): Promise<unknown> {
  const left = async () => {
    await Bun.sleep(1000)
    return Object.entries(await traces(server)).filter(([, all]) => all.length > 0)
  }
  return untilEqual('what is left', left, [], patienceMs / 3)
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
