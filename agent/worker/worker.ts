import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { EventRecorder } from '../../api/client/event/event-recorder.ts'
import { createInformer } from '../../api/client/reflector.ts'
import { namespaces, pods, services } from '../../api/schema/generated/resources.ts'
import { reclaimAddresses } from '../network/pod-network/reclaim-addresses.ts'
import { thresholdsOf } from './companions.ts'
import { parseResolvConf } from './container-config/dns.ts'
import { hardwareFlags } from './hardware/flags.ts'
import { HardwareManager } from './hardware/hardware-manager.ts'
import { ImageMounts } from './image/image-mounts.ts'
import { NodeCredentials } from './image/node-credentials.ts'
import { PullRecords } from './image/pull-records.ts'
import { KeptLogs } from './log/kept-logs.ts'
import { hostLogDirectory, PodLogs } from './log/pod-logs.ts'
import { cachedImages } from './node/cached-images.ts'
import { hostIps, readMachine } from './node/machine.ts'
import { embeddedRuntimeFeatures, nodeImages } from './node/node-object.ts'
import { NodeRegistration } from './node/registration.ts'
import { NodeWorker } from './node-worker.ts'
import { openImages } from './open-images.ts'
import { KubeletDirectory, kubeletPath } from './plugin/kubelet-directory.ts'
import { PluginRegistry } from './plugin/plugin-registry.ts'
import { HostPorts } from './pod/admission/host-ports.ts'
import { CreationQueue } from './pod/context/creation-queue.ts'
import { SharedShims } from './pod/context/shared-shims.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { PodWorker } from './pod/pod-worker.ts'
import { isFrozen } from './pod-freeze.ts'
import { Prober } from './probe/prober.ts'
import { readinessCheck } from './readiness.ts'
import { DatabaseRepair } from './repair/database-repair.ts'
import { linkRuntimeSocket, policyBypass } from './runtime/add-ons.ts'
import { PodCgroups } from './runtime/cgroup.ts'
import { defaultProviderDirectory } from './runtime/flags.ts'
import type { VersionResponse } from './runtime/generated/cri/api_pb.ts'
import { readHostCapabilities } from './runtime/host-capabilities.ts'
import { type OpenRuntime, openRuntime } from './runtime/open-runtime.ts'
import { runtimeSocketOf, stateDirectoryOf } from './runtime/state-directory.ts'
import { ServiceAccountTokens } from './volume/driver/service-account-token.ts'
import { ensureLocalPathClass } from './volume/local-path/provisioner.ts'
import { PodVolumes } from './volume/pod-volumes.ts'
import type { Worker, WorkerOptions } from './worker-options.ts'

export type { Worker, WorkerOptions, WorkerStatus } from './worker-options.ts'

/** With two cores, more would only delay the first pods of a burst. */
const parallelCreations = navigator.hardwareConcurrency > 2 ? 6 : 4

/**
 * Starts this node's worker. Resolves once the runtime responds and the node is registered. Rejects on failure or with
 * the signal's reason; only the runtime and its containers keep running then.
 */
export async function startWorker(options: WorkerOptions): Promise<Worker> {
  if (options.resolvConf !== undefined && !existsSync(options.resolvConf))
    throw new Error(`--resolv-conf ${options.resolvConf}: there is no such file`)
  const dataDirectory = resolve(options.dataDirectory)
  const stateDirectory = options.stateDirectory ?? stateDirectoryOf(dataDirectory)
  for (const directory of [dataDirectory, stateDirectory]) mkdirSync(directory, { recursive: true, mode: 0o700 })
  const facts = readHostCapabilities(dataDirectory)
  const cgroups = new PodCgroups(facts, options.cgroupRoot ?? '', runtimeSocketOf(options, stateDirectory), options.log)
  let worker: NodeWorker | undefined
  const onSetAside = () => worker?.repair?.beforeSetAside()
  const database = new DatabaseRepair({ ...options, dataDirectory, stateDirectory, cgroups, onSetAside })
  const runtime = await openRuntime(options, dataDirectory, stateDirectory, facts, database)
  const aborted = untilAborted(options.signal)
  try {
    if (runtime.containerd && !options.cgroupRoot) linkRuntimeSocket(stateDirectory)
    const asked = runtime.connection.runtime.version({}, { timeoutMs: 15_000 })
    const offered =
      options.isEdge || options.omitsLocalPathClass ? undefined : ensureLocalPathClass(options.client, options.log)
    const reclaimed = reclaimAfterCut(runtime, options)
    const [version] = await Promise.race([Promise.all([asked, offered, reclaimed]), aborted])
    worker = nodeWorker({ options, runtime, database, dataDirectory, stateDirectory, version })
    await Promise.race([worker.start(), aborted])
    return worker
  } catch (error) {
    await (worker === undefined ? runtime.close(false) : worker.stop())
    throw error
  }
}

/** Addresses of pods that are gone for good, which a power cut brought back. */
async function reclaimAfterCut({ connection, containerd }: OpenRuntime, options: WorkerOptions): Promise<void> {
  const { podAddresses, log } = options
  // One that is adopted may be making a pod, whose sandbox it does not tell of yet.
  if (containerd?.isAdopted !== false || podAddresses === undefined || !existsSync(podAddresses)) return
  const { items } = await connection.runtime.listPodSandbox({}, { timeoutMs: 15_000 })
  const addresses = await reclaimAddresses(podAddresses, new Set(items.map(({ id }) => id)))
  if (addresses.length > 0) log.info('released the addresses of deleted pods', { addresses: addresses.join(' ') })
}

/** Rejects with the signal's reason. */
function untilAborted(signal: AbortSignal | undefined): Promise<never> {
  const { promise, reject } = Promise.withResolvers<never>()
  // Avoids an unhandled rejection if the signal is aborted when nobody waits any more.
  promise.catch(() => {})
  if (signal?.aborted) reject(signal.reason)
  signal?.addEventListener('abort', () => reject(signal.reason))
  return promise
}

interface Opened {
  options: WorkerOptions
  runtime: OpenRuntime
  database: DatabaseRepair
  dataDirectory: string
  stateDirectory: string
  version: VersionResponse
}

function nodeWorker({ options, runtime, database, dataDirectory, stateDirectory, version }: Opened): NodeWorker {
  const { client, clock, log, nodeName } = options
  const { connection, facts } = runtime
  const machine = readMachine({
    dataDirectory,
    nodeName,
    nodeAddress: options.nodeAddress,
    secondary: options.secondary,
    lanAddress: options.lanAddress,
    fallbackExternalIp: options.fallbackExternalIp,
    externalIps: options.externalIps,
    limits: options.limits,
    externalAddresses: options.externalAddresses ?? (() => []),
    runtimeVersion: `${version.runtimeName}://${version.runtimeVersion.replace(/~.*/, '')}`,
  })
  const serviceInformer = createInformer(client, services, { log })
  const podInformer = createInformer(client, pods, { log, fieldSelector: `spec.nodeName=${nodeName}` })
  const recordImages = (): void => void worker.repair?.record()
  const images = openImages(runtime, options, recordImages)
  const kubelet = new KubeletDirectory(dataDirectory, options.cgroupRoot ? undefined : kubeletPath)
  const plugins = new PluginRegistry(kubelet, log)
  const events = new EventRecorder(client, clock, log)
  const hardware = new HardwareManager({
    client,
    connection,
    clock,
    log,
    nodeName,
    plugins,
    dataDirectory,
    machine,
    facts,
    settings: options.hardware ?? hardwareFlags.parse({}),
    pods: () => worker.pods,
    changed: () => worker.hardwareChanged(),
  })
  const parts: WorkerContext = {
    client,
    branch: options.branch,
    podGates: options.podGates,
    isEdge: options.isEdge,
    connection,
    clock,
    log,
    nodeName,
    images,
    plugins,
    pullRecords: new PullRecords(
      join(dataDirectory, 'image-pulls.json'),
      connection,
      log,
      nodeCredentials(options, kubelet, runtime),
      recordImages,
    ),
    cgroups: new PodCgroups(facts, options.cgroupRoot ?? '', runtimeSocketOf(options, stateDirectory), log, (pod) =>
      hardware.hasOwnCpus(pod),
    ),
    hardware,
    hasOwnRuntime: runtime.containerd !== undefined,
    cgroupVersion: facts.cgroupVersion,
    limitsSwap: facts.limitsSwap,
    userNamespaces: runtime.containerd !== undefined,
    lacksSelinux: runtime.containerd !== undefined && existsSync('/sys/fs/selinux/enforce'),
    unsafeSysctls: options.unsafeSysctls ?? [],
    volumes: new PodVolumes({
      directory: join(dataDirectory, 'pods'),
      client,
      kubelet,
      events,
      nodeName,
      clock,
      log,
      nodeKey: options.isEdge ? undefined : options.nodeKey,
      tokens: new ServiceAccountTokens(client, clock),
      images: runtime.snapshotter ? new ImageMounts(connection, runtime.snapshotter) : undefined,
      wake: (uid) => worker.pods.find((one) => one.uid === uid)?.refreshVolumes(),
      runningPods: () => worker.pods.filter(isInService).map(({ pod }) => pod),
    }),
    events,
    prober: new Prober(
      connection,
      (pod) =>
        isFrozen(parts.cgroups.freezerOf(pod)) || parts.volumes.drivers.replicated.waitsForSpace(pod.metadata!.uid!),
    ),
    get hostIPs() {
      return hostIps(options)
    },
    dns: options.clusterDns,
    hostDns: () => parseResolvConf(readHostResolvConf(options.resolvConf)),
    logs: podLogs(options, dataDirectory),
    hostPorts: new HostPorts(),
    memoryCapacityBytes: machine.memoryBytes,
    allocatable: () => hardware.allocatable(),
    pressure: { conditions: [], refusal: (pod) => worker.eviction.refusal(pod) },
    startFailed: (imageId) => worker.repair?.suspect(imageId),
    services: () => serviceInformer.list(),
    podStatus: options.podStatus ?? (() => {}),
    containerCrashed: options.containerCrashed,
    policiesStand: options.policiesStand ?? (async () => {}),
    policyBypass: (podIps) => policyBypass(options.cniConfiguration, options.podCidr, podIps),
    creation: new CreationQueue(parallelCreations),
    shims: new SharedShims(connection, runtime.containerd !== undefined),
  }
  const listImages = cachedImages(parts.connection, async () => nodeImages(await images.list()))
  const readiness = readinessCheck(parts, runtime)
  const registration = new NodeRegistration({
    client,
    branch: options.branch,
    nodeName,
    clock,
    log,
    facts: machine,
    configured: options.isEdge ? undefined : options,
    podCidr: options.podCidr,
    secondary: options.secondary,
    clockSkewMs: options.clockSkewMs,
    live: options.live,
    isRenewalPaused: options.isRenewalPaused,
    isEdge: options.isEdge,
    failures: options.failures,
    readiness: () => readiness(worker.pods),
    offer: (told) => ({
      ...hardware.status(told),
      ...(parts.hasOwnRuntime && embeddedRuntimeFeatures(machine, options.runtimeHandlers)),
    }),
    pressure: () => parts.pressure.conditions,
    images: () => listImages().catch(() => []),
  })
  const worker: NodeWorker = new NodeWorker({
    options,
    parts,
    runtime,
    database,
    registration,
    podInformer,
    serviceInformer,
    stateDirectory,
  })
  return worker
}

function podLogs(options: WorkerOptions, dataDirectory: string): PodLogs {
  const { client, clock, log } = options
  const kept = new KeptLogs({
    directory: join(dataDirectory, 'kept-logs'),
    thresholds: thresholdsOf(options),
    namespaceOf: (name) => client.resource(namespaces).get(name, { resourceVersion: '0' }),
    clock,
    log,
  })
  return new PodLogs(join(dataDirectory, 'logs'), options.hostLogDirectory ?? hostLogDirectory, log, kept)
}

function isInService({ pod, runtime, isGone }: PodWorker): boolean {
  return !isGone && !pod.metadata!.deletionTimestamp && runtime.containers.some(({ state }) => state === 'running')
}

function nodeCredentials(options: WorkerOptions, kubelet: KubeletDirectory, runtime: OpenRuntime): NodeCredentials {
  const { credentialProviderConfig: configFile, credentialProviderDirectory: binDirectory = defaultProviderDirectory } =
    options
  return new NodeCredentials(
    join(kubelet.path, 'config.json'),
    configFile ? { configFile, binDirectory } : undefined,
    options.clock,
    (image) => options.preparePull?.(image, runtime.registries, runtime.containerd),
  )
}

function readHostResolvConf(given: string | undefined): string {
  if (given !== undefined) return readFileSync(given, 'utf8')
  // Behind systemd-resolved the usual file names a stub on loopback, which pods cannot reach.
  const files = ['/run/systemd/resolve/resolv.conf', '/etc/resolv.conf']
  const file = files.find((candidate) => existsSync(candidate))
  return file ? readFileSync(file, 'utf8') : ''
}
