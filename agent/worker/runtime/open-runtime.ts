import { statSync } from 'node:fs'
import { join } from 'node:path'
import { Code } from '@connectrpc/connect'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Warning } from '../../framework/warning.ts'
import { type Payload, pauseArguments } from '../../payload/payload.ts'
import { pauseImage, pauseImageName } from '../oci/pause-image.ts'
import { ImageRegistry, type RegistryDirectories, type ServedImage } from '../oci/registry.ts'
import { toolsImage } from '../oci/tools-image.ts'
import { cniWarnings } from './add-ons.ts'
import { connectRuntime, isCode, type RuntimeConnection, runtimeMessage } from './connection.ts'
import { Containerd, type LaunchChecks } from './containerd.ts'
import type { RuntimeHandler } from './flags.ts'
import { CgroupDriver } from './generated/cri/api_pb.ts'
import type { HostCapabilities } from './host-capabilities.ts'
import { prepareDefaultHosts, registryWarnings } from './registry-settings.ts'
import { runtimeSocketOf } from './state-directory.ts'

export interface RuntimeOptions {
  /** The runtime inside the executable; not needed with `runtimeEndpoint`. */
  payload?: Payload
  /** Socket of a CRI runtime that is there already, with or without `unix://`. */
  runtimeEndpoint?: string
  /** Folder with the CNI configuration. */
  cniConfiguration: string
  runtimeHandlers?: readonly RuntimeHandler[]
  /** Present if images are shared with other nodes. */
  imagePeers?: object
  hasRewrites?: () => boolean
  clock: Clock
  /** Ends the wait for the runtime's first answer. */
  signal?: AbortSignal
  log: Logger
}

/** A container runtime that is connected and responding. */
export interface OpenRuntime {
  connection: RuntimeConnection
  /** Of the host, as this runtime has them. */
  facts: HostCapabilities
  containerd?: Containerd
  registry?: ImageRegistry
  registries?: RegistryDirectories
  /** In which it unpacks images, where that is containerd's and keeps them as folders. */
  snapshotter?: string
  /** Of the pause image that this build has. */
  pauseDigest?: string
  /** The only file of that image. */
  pauseProgram?: string
  toolsImage?: () => ServedImage
  /** About settings and add-ons that have no effect. */
  warnings?(pods: readonly Pod[]): Warning[]
  close(terminate: boolean): Promise<void>
}

/** Connects to an external runtime, or starts the embedded runtime (or adopts it if it is already running). */
export async function openRuntime(
  options: RuntimeOptions,
  dataDirectory: string,
  stateDirectory: string,
  facts: HostCapabilities,
  checks?: LaunchChecks,
): Promise<OpenRuntime> {
  const { runtimeEndpoint, payload, clock, signal, log } = options
  if (runtimeEndpoint) {
    const socket = runtimeSocketOf(options, stateDirectory)
    refuseForeignSocket(socket)
    const connection = connectRuntime(socket)
    try {
      await connection.runtime.version({}, { timeoutMs: 10_000 })
      const cgroupDriver = (await cgroupDriverOf(connection)) ?? facts.cgroupDriver
      const snapshotter = await snapshotterOf(connection)
      return { connection, snapshotter, facts: { ...facts, cgroupDriver }, close: async () => connection.close() }
    } catch (error) {
      connection.close()
      throw new Error(
        `no container runtime responds at ${runtimeEndpoint} (${runtimeMessage(error)}): check --container-runtime-endpoint`,
      )
    }
  }
  if (!payload) throw new Error('this node has no container runtime: specify one with --container-runtime-endpoint')
  const registries = {
    configuration: join(dataDirectory, 'certs.d'),
    generated: join(stateDirectory, 'registries'),
    imports: join(stateDirectory, 'imports'),
  }
  prepareDefaultHosts(registries.configuration, dataDirectory)
  const registry = new ImageRegistry(registries.imports)
  const pause = pauseImage(payload.path('bin/pause'), pauseArguments)
  registry.serve(pause)
  const containerd = await Containerd.start({
    checks,
    payload,
    dataDirectory,
    stateDirectory,
    registries,
    facts,
    clock,
    signal,
    log,
    cniConfiguration: options.cniConfiguration,
    handlers: options.runtimeHandlers,
    sharesImages: options.imagePeers !== undefined,
    allowsAllRedirects: options.hasRewrites?.(),
    pauseImage: pauseImageName,
  }).catch(async (error: unknown) => {
    await registry.stop()
    throw error
  })
  return {
    connection: containerd.connection,
    facts,
    containerd,
    registry,
    registries,
    pauseDigest: pause.manifest,
    pauseProgram: payload.path('bin/pause'),
    toolsImage: () => toolsImage(payload.path('bin/busybox')),
    snapshotter: facts.snapshotter,
    warnings: (pods) => [...registryWarnings(registries.configuration), ...cniWarnings(pods, options.cniConfiguration)],
    async close(terminate) {
      await (terminate ? containerd.terminate() : containerd.stop())
      await registry.stop()
    },
  }
}

/** Undefined where the runtime does not say it: containerd does from 2.0 on. */
async function cgroupDriverOf({ runtime }: RuntimeConnection): Promise<HostCapabilities['cgroupDriver'] | undefined> {
  try {
    const { linux } = await runtime.runtimeConfig({}, { timeoutMs: 10_000 })
    return linux && (linux.cgroupDriver === CgroupDriver.SYSTEMD ? 'systemd' : 'cgroupfs')
  } catch (error) {
    if (isCode(error, Code.Unimplemented)) return undefined
    throw error
  }
}

async function snapshotterOf({ images }: RuntimeConnection): Promise<string | undefined> {
  // A runtime that does not say it runs pods all the same.
  const answer = await images.imageFsInfo({}, { timeoutMs: 10_000 }).catch(() => undefined)
  return /io\.containerd\.snapshotter\.v1\.(overlayfs|native)$/.exec(
    answer?.imageFilesystems[0]?.fsId?.mountpoint ?? '',
  )?.[1]
}

/** In a folder that many may write, such as /tmp, whoever comes first could serve a socket of that name. */
function refuseForeignSocket(path: string): void {
  const uid = statSync(path, { throwIfNoEntry: false })?.uid
  if (uid === undefined || uid === 0 || uid === process.geteuid!()) return
  throw new Error(
    `${path} is served by user ${uid}, who would see every pod and its secrets: set --container-runtime-endpoint to a socket that root serves`,
  )
}

/** Makes containerd pull the pause image, which every sandbox uses, from the in-process registry. */
export async function loadPauseImage({ connection, containerd, pauseDigest }: OpenRuntime): Promise<void> {
  if (containerd === undefined) return
  const options = { timeoutMs: 60_000 }
  const { image } = await connection.images.imageStatus({ image: { image: pauseImageName } }, options)
  if (image?.repoDigests.some((name) => name.endsWith(`@${pauseDigest}`))) return
  await connection.images.pullImage({ image: { image: pauseImageName } }, options)
}
