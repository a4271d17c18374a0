import type { Client } from '../../../../../api/client/client.ts'
import { ignoreAlreadyExists } from '../../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { clusterroles } from '../../../../../api/schema/generated/resources.ts'
import { installCrds } from '../../../../control/controller-runtime/crd-installer.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { isDefaultClass } from './binding.ts'
import { snapshotCrds } from './declared-crds.ts'
import { defaultClassAnnotation, snapshotApiVersion, snapshotClasses, snapshotGroup, volumeSnapshots } from './kinds.ts'

const verbsByRole = {
  view: ['get', 'list', 'watch'],
  edit: ['create', 'update', 'patch', 'delete', 'deletecollection'],
}

/** Creates what is missing of the CRDs, a default class, and permissions like those for PVCs. Returns what it created. */
export async function installSnapshotApi(client: Client, needsClass = true): Promise<string[]> {
  const created = (await installCrds(client, snapshotCrds)).map((name) => `CustomResourceDefinition/${name}`)
  const create = async <T extends KubernetesObject>(ref: ResourceRef<T>, object: T) => {
    if (await client.resource(ref).create(object).catch(ignoreAlreadyExists))
      created.push(`${ref.kind}/${nameOf(object)}`)
  }
  for (const [role, verbs] of Object.entries(verbsByRole)) {
    const labels = { [`rbac.authorization.k8s.io/aggregate-to-${role}`]: 'true' }
    const rules = [{ apiGroups: [snapshotGroup], resources: [volumeSnapshots.resource], verbs }]
    await create(clusterroles, { metadata: { name: `skein:volume-snapshots-${role}`, labels }, rules })
  }
  if (!needsClass || (await client.resource(snapshotClasses).list()).items.some(isDefaultClass)) return created
  await create(snapshotClasses, {
    apiVersion: snapshotApiVersion,
    kind: snapshotClasses.kind,
    metadata: { name: 'skein', annotations: { [defaultClassAnnotation]: 'true' } },
    driver: volumeDriver,
    deletionPolicy: 'Delete',
  })
  return created
}
