import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { Series } from './shared/series.ts'

export interface SeriesRequest {
  /** Empty for the whole machine. */
  namespace: string
  sinceMs: number
}

export const seriesCall = new PeerCall<SeriesRequest, Series | undefined>('usage-series', 10_000)
