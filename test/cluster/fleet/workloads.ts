import { randomBytes, randomUUID } from 'node:crypto'
import { clusterAddresses } from '../../../agent/cluster/assignment/cluster-addresses.ts'
import { type Control, startControl } from '../../../agent/control/control.ts'
import { heardNodes } from '../../../agent/control/controller/node/heard-nodes.ts'
import { isReady } from '../../../agent/control/object/pod.ts'
import { NodeRegistration } from '../../../agent/worker/node/registration.ts'
import type { Client } from '../../../api/client/client.ts'
import { createInformer } from '../../../api/client/reflector.ts'
import { LivenessWriter } from '../../../api/local/liveness-writer.ts'
import { siteLabel } from '../../../api/object/site.ts'
import { timestamp } from '../../../api/object/time.ts'
import { pods } from '../../../api/schema/generated/resources.ts'
import type { NodeSystemInfo, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { ranges, type Site } from './site.ts'

const podStartMs = 2000
const room = { cpu: '2', memory: '2Gi', pods: '110' }
const images = ['pause', 'till', 'database', 'proxy', 'exporter'].map((name) => ({
  names: [`example.com/${name}@sha256:${randomBytes(32).toString('hex')}`, `example.com/${name}:1`],
}))

/** Starts the scheduler and the controllers on the leader, as agent/node/components/control.ts does. */
export async function startControllers(
  { api, consensus, membership }: Pick<Site, 'api' | 'consensus' | 'membership'>,
  log: Logger,
): Promise<Control> {
  const { term } = consensus.leadership
  const control = startControl({
    client: api.client('system:kube-controller-manager'),
    term,
    clock: consensus.clock,
    log,
    clusterCaPem: 'PEM',
    featureControllers: [],
    heard: () => heardNodes({ consensus, roster: membership, edgesAlive: () => new Map() }),
    liveness: new LivenessWriter(api.registry, term),
  })
  await control.ready()
  return control
}

/**
 * Keeps the site's Node and Lease as a worker does, and reports its pods as ready without running them. The returned
 * function makes it write the Node's status.
 */
export async function startWorker({ api, consensus, name, number }: Site, log: Logger): Promise<() => void> {
  const client = api.client(`system:node:${name}`)
  const { node: address, podCidr } = clusterAddresses(ranges, number)
  const info = { machineID: randomUUID(), bootID: randomUUID(), operatingSystem: 'linux', architecture: 'amd64' }
  let writes = 0
  await new NodeRegistration({
    client,
    nodeName: name,
    podCidr,
    configured: { nodeLabels: [`${siteLabel}=${name}`] },
    facts: {
      info: info as NodeSystemInfo,
      cpus: 2,
      memoryBytes: 2 ** 31,
      ephemeralStorageBytes: 2 ** 35,
      addresses: [{ type: 'InternalIP', address }],
      hostname: name,
    },
    clock: consensus.clock,
    log,
    live: () => consensus.live(),
    isRenewalPaused: () => api.registry.cache.leases.isPausedFor(name),
    readiness: async () => ({ ready: true }),
    images: async () => images.map((image) => ({ ...image, sizeBytes: 5e7 + writes })),
    pressure: () => [],
    offer: () => ({ capacity: room, allocatable: room }),
  }).start()
  const run = (pod: Pod): void => {
    if (isReady(pod)) return
    setTimeout(() => {
      reportReady(client, pod, podCidr.replace('0/24', '2'), consensus.clock.nowMs()).catch(() => run(pod))
    }, podStartMs)
  }
  createInformer(client, pods, { log, fieldSelector: `spec.nodeName=${name}` }).addHandler({
    added: run,
    updated: (_, pod) => run(pod),
  })
  return () => void writes++
}

async function reportReady(client: Client, { metadata, spec }: Pod, podIP: string, nowMs: number): Promise<void> {
  const now = timestamp(nowMs)
  const types = ['PodReadyToStartContainers', 'Initialized', 'ContainersReady', 'Ready']
  const status: Pod['status'] = {
    phase: 'Running',
    startTime: now,
    podIP,
    podIPs: [{ ip: podIP }],
    conditions: types.map((type) => ({ type, status: 'True', lastTransitionTime: now })),
    containerStatuses: spec!.containers.map(({ name, image = '' }) => ({
      name,
      image,
      imageID: image,
      containerID: `containerd://${randomBytes(32).toString('hex')}`,
      ready: true,
      restartCount: 0,
      state: { running: { startedAt: now } },
    })),
  }
  await client.resource(pods, metadata!.namespace).patch(metadata!.name!, { status }, { type: 'strategic' }, 'status')
}
