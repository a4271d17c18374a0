import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { namespaces, rolebindings, serviceaccounts } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { type Plan, projectLabel } from '../model/plan.ts'
import type { Progress } from '../model/rpc.ts'
import { originAnnotation, routesAnnotation, type StoredProject } from './stored-project.ts'

export const applying = { type: 'apply', fieldManager: 'skein-compose', force: true } as const

/** A project's name can match a tenant's namespace by chance. The tenant would get its Secrets and bind mounts. */
export async function assertNoTenant(project: StoredProject): Promise<void> {
  const { client, namespace } = project
  const [binding] = (await client.resource(rolebindings, namespace).list()).items
  if (!binding) return
  const { metadata } = await client.resource(namespaces).get(namespace)
  if (metadata?.annotations?.[originAnnotation] === undefined)
    throw new AdminRefusal(
      `the namespace ${namespace} already exists, and its RoleBinding ${binding.metadata!.name} may give others access to the project; set another --project-name, or confirm with --project-name ${namespace}`,
    )
}

/** Creates the namespace and has the API check every object, so that a mistake leaves the running services alone. */
export async function* preflight(project: StoredProject, plan: Plan, nodeName: string): AsyncGenerator<Progress> {
  const { namespace } = plan
  const objects = plan.services.flatMap((service) => [...service.objects, service.workload])
  objects.push(...plan.routes.objects)
  const hasRoutes = plan.routes.isEnabled
  for (const object of objects) {
    const stored = await project.find(object)
    if (stored && stored.metadata!.labels?.[projectLabel] !== namespace)
      throw new AdminRefusal(
        `the ${object.kind} ${namespace}/${object.metadata!.name} was not created by skein up; delete it, or set another --project-name`,
      )
  }
  const metadata = {
    name: namespace,
    labels: { [projectLabel]: namespace },
    annotations: {
      [originAnnotation]: `${nodeName}:${plan.directory}`,
      ...(hasRoutes !== undefined && { [routesAnnotation]: String(hasRoutes) }),
    },
  }
  await project.client
    .resource(namespaces)
    .patch(namespace, { apiVersion: 'v1', kind: 'Namespace', metadata }, applying)
  for (const { kind, name, key } of plan.external) {
    const stored = (await project.find<KubernetesObject>({ kind, metadata: { name } })) as ConfigMap | undefined
    if (!stored || (key && !(key in { ...stored.data, ...stored.binaryData })))
      throw new AdminRefusal(
        `the external ${kind} ${name}${key ? ` with the key ${key}` : ''} does not exist; create it in the namespace ${namespace}`,
      )
  }
  for (const object of objects) {
    const name = object.metadata!.name!
    // Workloads are replaced, not patched, so they are checked as new objects.
    if (object.kind === 'Job' || object.kind === 'Deployment')
      await project
        .resource(object)
        .create({ ...object, metadata: { generateName: `${name}-` } } as KubernetesObject, { dryRun: true })
    else await project.resource(object).patch(name, object, { ...applying, dryRun: true })
  }
  yield* project.wait(namespace, async () => {
    const accounts = await project.cached(serviceaccounts)
    return accounts.some((account) => account.metadata!.name === 'default')
      ? undefined
      : 'waiting for its ServiceAccount'
  })
}
