import { adminCall } from '../../../framework/admin-rpc.ts'
import type { Overview } from './shared/overview.ts'

/** The Ingresses, Gateways and routes that the built-in proxy serves, with their problems. */
export const listRoutesCall = adminCall('ingress-list').returns<Overview[]>()
