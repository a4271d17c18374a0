/** Finds images whose unpacked layers are gone, and makes the runtime forget those layers. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { ImageMounts } from '../image/image-mounts.ts'
import { containerdHeaders, type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { ContainerState, PodSandboxState } from '../runtime/generated/cri/api_pb.ts'
import type { OpenRuntime } from '../runtime/open-runtime.ts'
import { removeWithTask } from '../runtime/orphaned-task.ts'
import type { ImageRecord } from './image-records.ts'

const call = { timeoutMs: 60_000 }

/** The integrity check uses the default key at the same time. */
const viewKey = 'skein-repair'

/** Also true if the snapshotter's database lacks a layer that containerd's main database has. */
export async function hasLostLayers({ connection, snapshotter }: OpenRuntime, id: string): Promise<boolean> {
  if (snapshotter !== 'overlayfs') return false
  try {
    const layers = await new ImageMounts(connection, snapshotter).layersOf(id, viewKey)
    return layers.some(({ folder }) => !existsSync(folder))
  } catch (error) {
    // Any other error says nothing about the layers, and the pod's own error reports it.
    return /no such file or directory|missing parent|parent snapshot \S{1,200} does not exist/.test(
      runtimeMessage(error),
    )
  }
}

/**
 * Replaces the only file of the pause image if it differs from the executable's, and returns whether it did. Removing the
 * image would not help, because the next sandbox pulls it before its layer is gone.
 */
export async function mendPause(runtime: OpenRuntime, { id, digests }: ImageRecord): Promise<boolean> {
  const { connection, snapshotter, pauseProgram, pauseDigest } = runtime
  if (snapshotter !== 'overlayfs' || !digests.some((name) => name.endsWith(`@${pauseDigest}`))) return false
  const { folder } = (await new ImageMounts(connection, snapshotter).layersOf(id, viewKey))[0]!
  const [file, program] = [join(folder, 'pause'), readFileSync(pauseProgram!)]
  if (existsSync(file) && readFileSync(file).equals(program)) return false
  await writeAtomically(file, program, { mode: 0o755, temporary: `${folder}.mending` })
  return true
}

async function usersOf({ runtime }: RuntimeConnection, images: readonly ImageRecord[]) {
  const ids = images.map(({ id }) => id)
  const { containers } = await runtime.listContainers({}, call)
  return {
    containers: containers.filter(({ imageRef, imageId }) => ids.includes(imageRef) || ids.includes(imageId)),
    sandboxes: images.some(({ isBuiltIn }) => isBuiltIn) ? (await runtime.listPodSandbox({}, call)).items : [],
  }
}

export async function isInUse(connection: RuntimeConnection, images: readonly ImageRecord[]): Promise<boolean> {
  const { containers, sandboxes } = await usersOf(connection, images)
  return (
    containers.some(({ state }) => state === ContainerState.CONTAINER_RUNNING) ||
    sandboxes.some(({ state }) => state === PodSandboxState.SANDBOX_READY)
  )
}

/** A stopped container keeps its image's layers too. */
export async function removeWithContainers(
  connection: RuntimeConnection,
  images: readonly ImageRecord[],
): Promise<void> {
  const { runtime, leases } = connection
  const { containers, sandboxes } = await usersOf(connection, images)
  for (const { id } of containers)
    await removeWithTask(connection, () => runtime.removeContainer({ containerId: id }, call))
  for (const { id } of sandboxes)
    await removeWithTask(connection, () => runtime.removePodSandbox({ podSandboxId: id }, call))
  for (const { id } of images) await connection.images.removeImage({ image: { image: id } }, call)
  // Deleting a lease with `sync` waits for the garbage collector, which removes the snapshots.
  const [id, options] = [`skein-repair-${crypto.randomUUID()}`, { ...call, headers: containerdHeaders }]
  await leases.create({ id }, options)
  await leases.delete({ id, sync: true }, options)
}
