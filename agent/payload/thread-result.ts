import type { LogFields } from '../../mesh/logger/logger.ts'
import type { PayloadManifest } from './manifest.ts'
import type { Payload, PayloadError } from './payload.ts'

/** The messages that `open.worker.ts` sends. */
export type ThreadResult =
  | { kind: 'log'; level: 'debug' | 'info' | 'warn' | 'error'; message: string; fields: LogFields | undefined }
  | { kind: 'opened'; manifest: PayloadManifest; action: Payload['action'] }
  | { kind: 'failed'; code: PayloadError['code'] | undefined; message: string }
