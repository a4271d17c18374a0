import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { manifest } from '../script-pod.ts'
import type { Server } from '../server.ts'
import { images } from '../thin-path.ts'
import { LeaseHolder } from './lease-holder.ts'
import type { SiteCluster } from './site-cluster.ts'

function workload(kind: string, name: string, app: string, spec: object = {}, nodeName?: string): object {
  const labels = { app, workload: name }
  const containers = [{ name: 'main', image: images.tools, command: ['sleep', '1000000'] }]
  const template = { metadata: { labels }, spec: { nodeName, terminationGracePeriodSeconds: 0, containers } }
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: { ...spec, selector: { matchLabels: labels }, template },
  }
}

/** The container IDs of an app's ready pods. */
async function readyContainers(cluster: SiteCluster, app: string): Promise<string[]> {
  const listing = await cluster.servers[0]!.kubectl(['get', 'pods', '-l', `app=${app}`, '-o', 'json'])
  const statuses = (JSON.parse(listing).items as Pod[]).flatMap((pod) => pod.status?.containerStatuses ?? [])
  return statuses.filter(({ ready }) => ready).map(({ containerID }) => containerID!)
}

async function runPods(cluster: SiteCluster, app: string, count: number, workloads: object[]): Promise<void> {
  const apply = ['apply', '--server-side', '--validate=false', '-f', '-']
  await cluster.eventually('the workloads exist', () =>
    cluster.servers[0]!.kubectl(apply, { stdin: manifest(...workloads) }),
  )
  await cluster.until(`${count} pods are ready`, async () => (await readyContainers(cluster, app)).length >= count)
}

export async function secondsOf(action: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await action()
  return (performance.now() - startedMs) / 1000
}

/** Runs sleeping pods on every node and waits until they are ready. */
export function runIdlePods(cluster: SiteCluster, replicas: number): Promise<void> {
  const workloads = cluster.servers.map(({ name }) =>
    workload('Deployment', `idle-${name}`, 'idle', { replicas }, name),
  )
  return runPods(cluster, 'idle', replicas * workloads.length, workloads)
}

/** Creates a DaemonSet and waits until its pods are ready. */
export function runDaemonSet(cluster: SiteCluster): Promise<void> {
  return runPods(cluster, 'daemon', cluster.servers.length, [workload('DaemonSet', 'daemon', 'daemon')])
}

/**
 * Cuts the leader's power after `rest`, and returns the seconds until a write through another node is acknowledged.
 * The former leader is running again afterwards.
 */
export async function loseLeader(
  cluster: SiteCluster,
  rest: () => Promise<unknown>,
  signal?: AbortSignal,
): Promise<number> {
  const client = await cluster.leadership().then(({ leader }) => cluster.servers.findLast((one) => one !== leader)!)
  const holder = await cluster.eventually('the operator holds its Lease', () => LeaseHolder.start(client, signal))
  let leader: Server
  let seconds: number
  try {
    await rest()
    leader = (await cluster.leadership()).leader
    await cluster.unplug(leader)
    process.kill(leader.pid!, 'SIGSTOP')
    seconds = await secondsOf(() => holder.renew())
  } finally {
    holder.stop()
  }
  await leader.powerOff()
  await cluster.plugIn(leader)
  await leader.start()
  await cluster.untilReady()
  return seconds
}

/** Cuts the power of all servers. Returns the seconds from power-on until the nodes and the DaemonSet's pods are ready. */
export async function loseAllPower(
  cluster: SiteCluster,
  favoursVoters = false,
): Promise<{ nodesSeconds: number; podsSeconds: number }> {
  const old = new Set(await cluster.eventually('the pods are listed', () => readyContainers(cluster, 'daemon')))
  const { voters } = await cluster.leadership()
  await cluster.powerOffAll()
  const nodesSeconds = await secondsOf(async () => {
    for (const server of cluster.servers) await server.start()
    if (favoursVoters) {
      // An agent sets its own priority when it starts, before it serves its status.
      for (const server of cluster.servers.filter(({ name }) => voters.includes(name)))
        await cluster.eventually(`${server.name} has started`, () => server.status())
      await cluster.favourVoters(voters)
    }
    await cluster.untilReady()
  })
  const areRestarted = async () =>
    (await readyContainers(cluster, 'daemon')).filter((id) => !old.has(id)).length >= cluster.servers.length
  const podsSeconds = nodesSeconds + (await secondsOf(() => cluster.until('the pods run again', areRestarted)))
  return { nodesSeconds, podsSeconds }
}
