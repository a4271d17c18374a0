import type { LogFields, Logger } from '../../mesh/logger/logger.ts'
import { openPayload, PayloadError } from './payload.ts'
import type { ThreadResult } from './thread-result.ts'

declare const self: Worker

const tell = (answer: ThreadResult) => self.postMessage(answer)

const log: Logger = {
  debug: logger('debug'),
  info: logger('info'),
  warn: logger('warn'),
  error: logger('error'),
  child: () => log,
}

function logger(level: 'debug' | 'info' | 'warn' | 'error') {
  return (message: string, fields?: LogFields) => tell({ kind: 'log', level, message, fields })
}

self.onmessage = async ({ data: directory }: MessageEvent<string>) => {
  try {
    const { manifest, action } = await openPayload({ directory, log })
    tell({ kind: 'opened', manifest, action })
  } catch (error) {
    const code = error instanceof PayloadError ? error.code : undefined
    tell({ kind: 'failed', code, message: (error as Error).message })
  }
}
