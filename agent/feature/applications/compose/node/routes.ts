/** Stores the routes of a project, in an order that never serves more than the old or the new file allows. */
import { ignoreAlreadyExists, ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { claimedHosts } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { customresourcedefinitions, ingresses, namespaces } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress, NetworkPolicy } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { closedByCompose, traefikCrds } from '../../../network/ingress/index.ts'
import { type Plan, routeLabel, serviceLabel, type TargetNode } from '../model/plan.ts'
import type { Progress } from '../model/rpc.ts'
import type { InspectImage } from './inspect-image.ts'
import { applying } from './preflight.ts'
import { keyOf, originAnnotation, routesAnnotation, type StoredProject, serviceOf } from './stored-project.ts'

const isRoute = ({ metadata }: KubernetesObject): boolean => metadata?.labels?.[routeLabel] !== undefined
const annotationOf = ({ metadata }: KubernetesObject, name: string) =>
  metadata?.annotations?.[`traefik.ingress.kubernetes.io/router.${name}`]

/** A new project gets routes. One that an earlier release started gets them only on request. */
export async function routeFacts(project: StoredProject, nodeCidr: string): Promise<TargetNode['ingress']> {
  const namespace = await project.client.resource(namespaces).get(project.namespace).catch(ignoreNotFound)
  const { [routesAnnotation]: choice, [originAnnotation]: origin } = namespace?.metadata?.annotations ?? {}
  const objects = namespace ? await project.objects() : []
  const isNew = origin === undefined && objects.length === 0
  return {
    nodeCidr,
    isEnabled: choice === undefined ? isNew || undefined : choice === 'true',
    services: objects.flatMap((object) =>
      object.kind === 'Deployment' || object.kind === 'Job' ? (serviceOf(object) ?? []) : [],
    ),
  }
}

/** Refuses a plan whose routes would bypass others, and installs the CRD of Middlewares if the plan needs it. */
export async function* prepareRoutes(project: StoredProject, { routes }: Plan): AsyncGenerator<Progress> {
  if (routes.objects.length === 0) return
  const hosts = new Set(routes.objects.flatMap(claimedHosts))
  for (const ingress of (await project.client.resource(ingresses).list({ resourceVersion: '0' })).items) {
    const { namespace, name } = ingress.metadata!
    const host = claimedHosts(ingress).find((one) => hosts.has(one))
    if (host && namespace !== project.namespace)
      yield {
        subject: `route ${host}`,
        message: `warning: the Ingress ${namespace}/${name} has this host too, and it belongs to the first namespace; see skein ingress list`,
      }
    else if (host && !isRoute(ingress))
      throw new AdminRefusal(
        `the Ingress ${namespace}/${name} also serves ${host}, and the labels could bypass its access rules; delete it, or add --no-routes`,
      )
  }
  const middlewares = project.resource({ kind: 'Middleware' })
  const isServed = () => middlewares.list({ limit: 1 }).catch(ignoreNotFound)
  if (!routes.objects.some(({ kind }) => kind === 'Middleware') || (await isServed())) return
  const crd = traefikCrds().find(({ metadata }) => metadata!.name === 'middlewares.traefik.io')!
  await project.client.resource(customresourcedefinitions).create(crd).catch(ignoreAlreadyExists)
  yield* project.wait('routes', async () => ((await isServed()) ? undefined : 'waiting for the CRD of Middlewares'))
  yield { subject: 'routes', message: `installed the CRD ${crd.metadata!.name}` }
}

/** Without a port label, Traefik connects to the lowest port that the file or the image exposes. */
export async function* useImagePorts(
  project: StoredProject,
  { routes, services }: Plan,
  inspect: InspectImage,
): AsyncGenerator<Progress> {
  for (const { name, service, ports } of routes.imagePorts) {
    const planned = services.find((one) => one.name === service)
    const image = planned ? planned.workload.spec!.template.spec!.containers[0]!.image : undefined
    const own = routes.objects.filter(({ kind, metadata }) => metadata!.name === name && kind !== 'Ingress')
    const [backend, policy] = own as [Service, NetworkPolicy]
    const exposed = image
      ? [...ports, ...((await inspect(image))?.ports ?? [])]
      : [(await project.find(backend))?.spec?.ports?.[0]?.targetPort ?? []].flat().map(Number)
    if (exposed.length > 0) {
      backend.spec!.ports![0]!.targetPort = Math.min(...exposed)
      policy.spec!.ingress![0]!.ports![0]!.port = Math.min(...exposed)
      continue
    }
    routes.objects = routes.objects.filter((object) => !own.includes(object))
    yield {
      subject: service,
      message:
        'warning: it exposes no port, so its routes respond with 503; add the label traefik.http.services.NAME.loadbalancer.server.port',
    }
  }
}

/**
 * Applies access rules before any container changes. Returns the new Services by their Compose service. Each must wait for
 * that service's new pods, or it would expose the old ones.
 */
export async function* applyRoutes(
  project: StoredProject,
  { routes, services }: Plan,
  before: KubernetesObject[],
): AsyncGenerator<Progress, Map<string, KubernetesObject[]>> {
  const objects = routes.objects
  const [stored, wanted] = [new Set(before.map(keyOf)), new Set(objects.map(keyOf))]
  const waiting = new Map<string, KubernetesObject[]>()
  for (const object of objects) {
    const target = object.kind === 'Service' ? (object as Service).spec!.selector?.[serviceLabel] : undefined
    if (!stored.has(keyOf(object)) && services.some(({ name }) => name === target))
      waiting.set(target!, [...(waiting.get(target!) ?? []), object])
    else await applyObject(project, object)
  }
  // A wider route goes before the routes that outrank it, and an Ingress before its Middlewares.
  const position = (object: KubernetesObject) => Number(annotationOf(object, 'priority') ?? Number.MAX_VALUE)
  const outdated = before.filter((object) => isRoute(object) && !wanted.has(keyOf(object)))
  for (const object of outdated.sort((a, b) => position(a) - position(b))) {
    yield* project.remove(object)
    if (object.kind === 'Ingress') yield { subject: `route ${object.metadata!.name}`, message: 'removed' }
  }
  for (const ingress of objects.filter(({ kind }) => kind === 'Ingress') as Ingress[]) {
    const { host, http } = ingress.spec!.rules![0]!
    const scheme = annotationOf(ingress, 'entrypoints') === 'web' ? 'http' : 'https'
    const urls = http!.paths.map(({ path }) => `${scheme}://${host}${path}`).join(' ')
    const isClosed = annotationOf(ingress, 'middlewares') === closedByCompose
    yield { subject: `route ${ingress.metadata!.name}`, message: isClosed ? `${urls} is closed` : urls }
  }
  return waiting
}

export async function applyObject(project: StoredProject, object: KubernetesObject): Promise<void> {
  await project.resource(object).patch(object.metadata!.name!, object, applying)
}
