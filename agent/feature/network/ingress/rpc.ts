import { adminCall } from '../../../framework/admin-rpc.ts'
import type { Overview } from './shared/overview.ts'

/** The Ingresses, Gateways and routes that the built-in proxy serves, with their problems. */
export const listRoutesCall = adminCall('ingress-list')
  .reads()
  .delegable()
  .perNamespace({
    groupPath: '/apis/networking.k8s.io/v1',
    resource: 'ingresses',
    select: (routes: Overview[], namespace) =>
      routes.filter(({ kind, name }) => kind === 'Ingress' && name.startsWith(`${namespace}/`)),
  })
  .returns<Overview[]>()
