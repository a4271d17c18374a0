import type { Container } from '../../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { connectRuntime, runtimeMessage } from '../../../../worker/runtime/connection.ts'
import { withRunningRuntime } from '../../../../worker/runtime/wait-for-runtime.ts'
import { addImageVolumes, unmountedPaths } from '../convert/image-volumes.ts'
import { pullPodOf } from '../convert/one-off-pods.ts'
import type { Plan, ServicePlan } from '../model/plan.ts'
import type { Progress } from '../model/rpc.ts'
import { obstacleOf } from './pod-state.ts'
import type { StoredProject } from './stored-project.ts'

/** Undefined if the node lacks the image. `volumes` are its VOLUME directories, unless the runtime does not tell them. */
export type InspectImage = (image: string) => Promise<{ volumes?: string[] } | undefined>

export async function inspectImage(runtimeSocket: string, image: string): ReturnType<InspectImage> {
  const connection = connectRuntime(runtimeSocket)
  try {
    const status = await withRunningRuntime({ connection }, () =>
      connection.images.imageStatus({ image: { image }, verbose: true }, { timeoutMs: 15_000 }),
    )
    const { imageSpec } = JSON.parse(status.info.info ?? '{}') as { imageSpec?: { config?: { Volumes?: object } } }
    return status.image && { volumes: imageSpec && Object.keys(imageSpec.config?.Volumes ?? {}) }
  } catch (error) {
    if (error instanceof AdminRefusal) throw error
    throw new AdminRefusal(`the image ${image} cannot be inspected: ${runtimeMessage(error)}; see skein status`)
  } finally {
    connection.close()
  }
}

/** Pulls images while the old services still run, and adds the images' own volumes to the plan. */
export async function* prepareImages(
  project: StoredProject,
  plan: Plan,
  inspect: InspectImage,
): AsyncGenerator<Progress> {
  for (const service of plan.services) {
    const { image = '', imagePullPolicy } = service.workload.spec!.template.spec!.containers[0]!
    if (service.replicas > 0 && (imagePullPolicy === 'Always' || !(await inspect(image)))) yield* pull(project, service)
    addImageVolumes(plan, service, (await inspect(image))?.volumes ?? [])
  }
}

async function* pull(project: StoredProject, { name, workload }: ServicePlan): AsyncGenerator<Progress> {
  const pod = pullPodOf(name, project.namespace, workload.spec!.template.spec!)
  await project.resource(pod).create(pod)
  let failure: string | undefined
  yield* project.wait(name, async () => {
    const stored = (await project.find(pod, '0')) ?? pod
    if (stored.status?.containerStatuses?.[0]?.state?.terminated) return undefined
    const obstacle = obstacleOf(stored, 'service_started')
    if (!obstacle?.isFinal) return obstacle && `pulling its image: ${obstacle.message}`
    failure = obstacle.message
    return undefined
  })
  yield* project.remove(pod)
  if (failure !== undefined)
    throw new AdminRefusal(`${name}: its image was not pulled, so no service was changed: ${failure}`)
}

/** Names the image's volumes that a running container does not keep. */
export async function imageVolumeWarnings(inspect: InspectImage, container: Container): Promise<string[]> {
  const declared = (await inspect(container.image!))?.volumes
  if (declared === undefined)
    return [
      'warning: the container runtime does not describe the image; list all of its data directories under volumes',
    ]
  return unmountedPaths(declared, container).map(
    (path) =>
      `warning: data in ${JSON.stringify(path)} is lost when the container restarts, because only the image declares this volume; save any data, then list this exact path under volumes`,
  )
}
