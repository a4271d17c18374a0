import type { LocalApi } from '../../../api/local/local-api.ts'
import { clusterBootstrapped } from '../../cluster/bootstrap.ts'
import type { Started } from '../../framework/feature.ts'

/** Waits for the cluster's default objects, which the first leader creates. */
export async function start({ localApi }: { localApi: LocalApi }): Promise<Started> {
  await clusterBootstrapped(localApi.client('system:apiserver'))
  return {}
}
