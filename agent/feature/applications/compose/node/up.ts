import { exists } from 'node:fs/promises'
import type { Client } from '../../../../../api/client/client.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import { type Plan, projectLabel, type ServicePlan } from '../model/plan.ts'
import type { Progress, upCall } from '../model/rpc.ts'
import { adopt } from './adoption.ts'
import { recordBindMounts } from './bind-mounts.ts'
import { removeServices } from './down.ts'
import { prepareImages } from './images.ts'
import { storeLogins } from './logins.ts'
import { recordNetworkMembers } from './network-members.ts'
import { awaitAll, type LocalNode } from './outcome.ts'
import { assertNoTenant, preflight } from './preflight.ts'
import { applyObjects, isCurrent } from './revision.ts'
import { applyObject, applyRoutes, prepareRoutes, useImagePorts } from './routes.ts'
import { runScript } from './scripts.ts'
import { publishNames, useSharedVolumes } from './shared-volumes.ts'
import { healthDisabledAnnotation, keyOf, orderAnnotation, StoredProject, serviceOf } from './stored-project.ts'
import { awaitService, revisionAnnotation, type StartedService } from './waiting.ts'

/** Starts or updates the services in the order of their dependencies. It can be repeated after any interruption. */
export async function* up(
  client: Client,
  node: LocalNode,
  request: RequestOf<typeof upCall>,
  signal: AbortSignal,
): AsyncGenerator<Progress> {
  const { plan } = request
  for (const path of plan.requiredPaths ?? [])
    if (!(await exists(path)))
      throw new AdminRefusal(`${path} does not exist on ${node.name}; create it, or set bind.create_host_path`)
  const project = new StoredProject(client, plan.namespace, request.timeoutMs, signal)
  const before = await project.objects()
  const origin = { node: node.name, directory: request.isNamed ? undefined : plan.directory }
  if (before.length > 0) await project.assertOrigin(origin)
  // After `skein down`, a project can have no objects left, but still data in bind mounts.
  const former = await project.origin(node.name)
  if (former.isRemoved) yield* adopt(project, plan, former.node!, node.name)
  if (!request.isNamed) await assertNoTenant(project)
  const shared = yield* useSharedVolumes(project, plan, node.name)
  yield* prepareRoutes(project, plan)
  yield* preflight(project, plan, node.name)
  yield* storeLogins(project, request.logins)
  await releaseExternalClaims(project, plan)
  for (const pod of before.filter(({ kind }) => kind === 'Pod')) yield* project.remove(pod)
  yield* prepareImages(project, plan, node.inspectImage, request.waitsForHealth)
  yield* useImagePorts(project, plan, node.inspectImage)
  const newBackends = yield* applyRoutes(project, plan, before)
  const known = new Set([undefined, ...plan.inactive, ...plan.services.map(({ name }) => name)])
  const orphans = before.filter((object) => !known.has(serviceOf(object)))
  if (request.removesOrphans) yield* removeServices(project, orphans)
  else
    for (const name of new Set(orphans.map(serviceOf)))
      yield { subject: name!, message: 'no longer in the file; remove it with --remove-orphans' }
  await recordNetworkMembers(project, plan, node.name)
  yield* createClaims(project, plan)
  await publishNames(project, plan)
  yield* recordBindMounts(project, plan, node.name, shared)
  const started = new Map<string, StartedService>()
  for (const service of plan.services) {
    yield* awaitDependencies(project, service, started)
    const next = { ...service, revision: await applyObjects(project, service, started, request.recreates) }
    const wanted = new Set([...service.objects, service.workload].map(keyOf))
    const outdated = before.filter((object) => serviceOf(object) === service.name && !wanted.has(keyOf(object)))
    for (const object of outdated) yield* project.remove(object)
    yield* applyWorkload(project, next, started.size, request.recreates)
    started.set(service.name, next)
    const backends = newBackends.get(service.name) ?? []
    const hadPods = before.some((object) => serviceOf(object) === service.name)
    if (backends.length > 0 && hadPods) yield* awaitService(project, next, 'service_started')
    for (const backend of backends) await applyObject(project, backend)
  }
  yield* awaitAll(project, node, [...started.values()], request.waitsForHealth)
}

/** A volume that was created here and has since been marked as external must survive `skein down --volumes`. */
async function releaseExternalClaims(project: StoredProject, { external }: Plan): Promise<void> {
  const patch = { metadata: { labels: { [projectLabel]: null } } }
  for (const { kind, name } of external)
    if (kind === 'PersistentVolumeClaim') await project.resource({ kind }).patch(name, patch, { type: 'merge' })
}

/** An existing PVC is used as it is, so that users can choose its class and size. */
async function* createClaims(project: StoredProject, { claims }: Plan): AsyncGenerator<Progress> {
  for (const claim of claims) {
    const subject = `volume ${claim.metadata!.name}`
    yield* project.wait(subject, async () =>
      (await project.find(claim, '0'))?.metadata?.deletionTimestamp ? 'being deleted' : undefined,
    )
    if (await project.find(claim)) continue
    await project.resource(claim).create(claim)
    yield { subject, message: 'created' }
  }
}

async function* awaitDependencies(
  project: StoredProject,
  { name, dependencies }: ServicePlan,
  started: Map<string, StartedService>,
): AsyncGenerator<Progress> {
  for (const { service, condition, isRequired } of dependencies) {
    try {
      yield* awaitService(project, started.get(service)!, condition)
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error
      if (isRequired) throw new AdminRefusal(`${name} depends on ${error.message}`)
      yield { subject: name, message: `continuing without ${error.message}` }
    }
  }
}

async function* applyWorkload(
  project: StoredProject,
  service: StartedService,
  position: number,
  recreates: boolean,
): AsyncGenerator<Progress> {
  const { name, revision, replicas, copyPod, imageVolumeCopyPod } = service
  const workload = structuredClone(service.workload)
  const template = workload.spec!.template.metadata!
  template.annotations = { ...template.annotations, [revisionAnnotation]: revision }
  const annotations = {
    [orderAnnotation]: String(position),
    ...(service.isHealthDisabled && { [healthDisabledAnnotation]: 'true' }),
  }
  const stored = await project.find(workload)
  const resource = project.resource(workload)
  if (isCurrent(stored, revision) && !recreates) {
    const spec = workload.kind === 'Deployment' ? { replicas } : {}
    await resource.patch(name, { metadata: { annotations }, spec }, { type: 'merge' })
    yield { subject: name, message: 'up to date' }
    return
  }
  const purpose = { subject: name, activity: 'preparing volumes', failure: 'its volumes were not prepared' }
  for (const pod of [copyPod, imageVolumeCopyPod]) if (pod) yield* runScript(project, pod, purpose)
  if (stored && workload.kind === 'Deployment' && !recreates && !stored.metadata!.deletionTimestamp) {
    // Server-side apply cannot publish one container port twice, so the whole spec is replaced.
    const metadata = {
      ...stored.metadata,
      resourceVersion: undefined,
      annotations: { ...stored.metadata!.annotations, ...annotations },
    }
    await resource.update({ ...workload, metadata })
  } else {
    if (stored) yield* project.remove(workload)
    await resource.create({ ...workload, metadata: { ...workload.metadata, annotations } })
  }
  yield { subject: name, message: stored ? 'recreated' : 'created' }
}
