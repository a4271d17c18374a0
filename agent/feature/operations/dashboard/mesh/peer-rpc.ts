import { PeerStream } from '../../../../framework/peer-rpc.ts'
import type { NodeReport } from './report.ts'

/** Each line is a `NodeReport` in JSON, or empty (undefined) as a heartbeat. */
export const reportStream = new PeerStream<{ isSlow: boolean }, NodeReport | undefined>({
  purpose: 'node-reports',
  maxLineBytes: 1024 * 1024,
  encodeRequest: ({ isSlow }) => (isSlow ? { pace: 'slow' } : undefined),
  decodeRequest: ({ pace }) => ({ isSlow: pace === 'slow' }),
  encodeItem: (report) => (report === undefined ? '' : JSON.stringify(report)),
  decodeItem: (line) => (line === '' ? undefined : JSON.parse(line)),
})
