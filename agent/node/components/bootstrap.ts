import type { LocalApi } from '../../../api/local/local-api.ts'
import { clusterBootstrapped } from '../../cluster/bootstrap.ts'
import { part } from '../../framework/feature.ts'

/** Waits for what every cluster has, which its first leader makes. */
export const bootstrap = part({
  async start({ localApi }: { localApi: LocalApi }) {
    await clusterBootstrapped(localApi.client('system:apiserver'))
    return {}
  },
})
