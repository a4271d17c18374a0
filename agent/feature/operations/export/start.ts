import type { LocalApi } from '../../../../api/local/local-api.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { DeclaredState } from '../../../framework/state/declaration.ts'
import { collectSettings } from './collect.ts'
import { exportCall } from './rpc.ts'

interface Needs {
  localApi: LocalApi
  declared: DeclaredState
}

export async function start({ localApi: { registry }, declared }: Needs): Promise<Started> {
  return {
    admin: [
      handle(exportCall, async ({ withSecrets }) => {
        // An outdated export would undo changes when it is applied.
        await registry.refresh()
        return collectSettings(declared, registry.view(), withSecrets)
      }),
    ],
  }
}
