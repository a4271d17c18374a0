import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { customresourcedefinitions, storageclasses } from '../../../../../api/schema/generated/resources.ts'
import { crdNameOf, isEstablished } from '../../../../control/controller-runtime/built-in-crd.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { inUseAnnotation } from './first-use.ts'

const [checks, checkMs] = [60, 250]

/** Has the leader install the Volume CRD, and waits for that. Callable on any node. */
export async function prepareForVolumes(client: Client, className: string): Promise<void> {
  const crds = client.resource(customresourcedefinitions)
  const isReady = async (): Promise<boolean> =>
    isEstablished(await crds.get(crdNameOf(replicatedVolumes), { resourceVersion: '0' }).catch(ignoreNotFound))
  const annotate = (value: string | null): Promise<unknown> =>
    client
      .resource(storageclasses)
      .patch(className, { metadata: { annotations: { [inUseAnnotation]: value } } }, { type: 'merge' })
  if (await isReady()) return
  await annotate('true')
  for (let count = 0; count < checks && !(await isReady()); count++)
    await new Promise((resolve) => setTimeout(resolve, checkMs))
  await annotate(null)
  if (await isReady()) return
  throw new AdminRefusal('the leader has not installed the Volume CRD yet: check skein status, and try again')
}
