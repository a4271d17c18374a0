import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { BranchState } from '../../../../api/client/site-switch.ts'
import { ingresses } from '../../../../api/schema/generated/resources.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Use } from '../../../framework/feature.ts'
import { configurationName, programDirectory, proxyDirectory } from './haproxy/paths.ts'
import { gatewayclasses, gateways } from './model/gateway-kinds.ts'
import { ingressRouteKinds } from './model/traefik-kinds.ts'
import { listRoutesCall } from './rpc.ts'

export const use = ({ directory, routingSwitch }: { directory: DataDirectory; routingSwitch: BranchState }): Use => ({
  // An earlier run may have left HAProxy running.
  isNeeded: [programDirectory(directory.network), join(proxyDirectory(directory.run), configurationName)].some(
    existsSync,
  ),
  objects: [ingresses, gatewayclasses, gateways, ...ingressRouteKinds].map((resource) => ({ resource })),
  branch: routingSwitch,
  calls: [listRoutesCall],
})
