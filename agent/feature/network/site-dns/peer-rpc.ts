import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { SettingsData } from '../../../framework/settings.ts'
import type { ZoneReport } from './shared/report.ts'

/** The zones that the node maintains. */
export const reportsCall = new PeerCall<{ withNames: boolean }, ZoneReport[]>('dns-reports', 5000)

/** Tries a zone's settings from inside its site. */
export const checkCall = new PeerCall<SettingsData, { error?: string }>('dns-check', 15_000)
