import { adminCall } from '../../../framework/admin-rpc.ts'
import type { ClusterHealth, Incident } from './shared/health.ts'

/** Asks every reachable node for its warnings. */
export const healthCall = adminCall('health').reads().delegable().returns<ClusterHealth>()

/** The resolved incidents, the newest first. */
export const pastIncidentsCall = adminCall('health-past').reads().delegable().returns<Incident[]>()
