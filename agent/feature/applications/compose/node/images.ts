import type { Deployment } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Container } from '../../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { accountEntries, addAccounts, addImageHealth } from '../convert/image-settings.ts'
import { addImageVolumes, unmountedPaths } from '../convert/image-volumes.ts'
import { lookupPodOf, pullPodOf } from '../convert/one-off-pods.ts'
import type { Plan, ServicePlan } from '../model/plan.ts'
import type { Progress } from '../model/rpc.ts'
import type { InspectImage } from './inspect-image.ts'
import { obstacleOf } from './pod-state.ts'
import { runScript } from './scripts.ts'
import { healthDisabledAnnotation, type StoredProject } from './stored-project.ts'

/** Pulls images while the old services still run, and adds the images' users, volumes and health checks to the plan. */
export async function* prepareImages(
  project: StoredProject,
  plan: Plan,
  inspect: InspectImage,
  waitsForHealth: boolean,
): AsyncGenerator<Progress> {
  const needs = plan.services.flatMap(({ dependencies }) => dependencies)
  for (const service of plan.services) {
    const { image = '', imagePullPolicy } = service.workload.spec!.template.spec!.containers[0]!
    if (service.replicas > 0 && (imagePullPolicy === 'Always' || !(await inspect(image)))) yield* pull(project, service)
    if (service.replicas > 0) yield* lookUpAccounts(project, service)
    const { volumes = [], healthcheck } = (await inspect(image)) ?? {}
    const isAwaited = needs.some((need) => need.service === service.name && need.condition === 'service_healthy')
    addImageVolumes(plan, service, volumes)
    const stored = await project.find(service.workload, '0')
    assertKeepsData(service, volumes, stored as Deployment | undefined)
    const wasDisabled = stored?.metadata?.annotations?.[healthDisabledAnnotation] !== undefined
    addImageHealth(service, healthcheck, isAwaited || waitsForHealth || wasDisabled)
    if (isAwaited && service.imageHealth && service.unhealthyAfterSeconds === undefined)
      yield {
        subject: service.name,
        message:
          'warning: neither the file nor the image has a health check, so only its start is awaited; add healthcheck.test',
      }
  }
}

/** Replicas get no volumes for the image's directories. A service that already runs so is only warned about. */
function assertKeepsData(
  { name, replicas, workload }: ServicePlan,
  declared: string[],
  stored: Deployment | undefined,
): void {
  if (replicas <= 1 || (stored?.spec?.replicas ?? 0) > 1) return
  const [path] = unmountedPaths(declared, workload.spec!.template.spec!.containers[0]!)
  if (path === undefined) return
  throw new AdminRefusal(
    `${name}: its replicas would lose the image's volume ${JSON.stringify(path)} at each restart, so no service was changed; run one replica, list this path under volumes to share it, or under tmpfs if it holds nothing to keep`,
  )
}

async function* lookUpAccounts(project: StoredProject, service: ServicePlan): AsyncGenerator<Progress> {
  const { name, workload } = service
  const entries = accountEntries(service)
  if (entries.length === 0) return
  const pod = lookupPodOf(name, project.namespace, workload.spec!.template.spec!, entries)
  const purpose = { subject: name, activity: 'looking up its user', failure: 'its user was not looked up' }
  const lines = (yield* runScript(project, pod, purpose)).split('\n')
  const missing = entries.find((_, index) => !/^\d{1,10}$/.test(lines[index] ?? ''))
  if (missing !== undefined)
    throw new AdminRefusal(
      `${name}: the image's /etc/${missing.replace(':', ' has no entry for ')}, so no service was changed; correct the name, or write the numeric ID`,
    )
  addAccounts(service, new Map(entries.map((entry, index) => [entry, Number(lines[index])])))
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
  if (failure === undefined) return
  const { image, imagePullPolicy } = pod.spec!.containers[0]!
  if (imagePullPolicy !== 'Never') yield { subject: name, message: `failed to pull ${image}`, unpulledImage: image }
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
