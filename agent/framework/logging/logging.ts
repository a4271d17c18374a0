import { destination, pino } from 'pino'
import { shortenedJson } from '../../../api/object/short-text.ts'
import type { LogFields, Logger } from '../../../mesh/logger/logger.ts'
import { priorityPrefix } from './journal.ts'
import { textLine } from './text.ts'

export const logLevels = ['debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof logLevels)[number]

export interface LoggingOptions {
  level: LogLevel
  /** Lines for people, or one JSON object a line. */
  format: 'text' | 'json'
  color: boolean
  /** Lines go to systemd's journal, which takes their level from a prefix. */
  isJournal?: boolean
  /** File descriptor; 2 unless told. */
  fd?: number
  /**
   * The process ends soon: each line is written before the next step, since one that is being written at exit is lost.
   * Otherwise writing never holds the main loop up.
   */
  isBrief?: boolean
}

/** Lines not yet taken by a slow reader; what goes beyond is dropped rather than held in memory. */
const bufferBytes = 4 * 1024 * 1024

/**
 * The process's one real logger. What waits to be written at exit is written then.
 * The root has no component: hand each part `child('its name')`.
 */
export function openLogger(options: LoggingOptions): Logger {
  const output = destination({ dest: options.fd ?? 2, sync: options.isBrief === true, maxLength: bufferBytes })
  // A reader that is gone (closed pipe) must not end the process.
  output.on('error', () => {})
  process.on('exit', () => {
    try {
      output.flushSync()
    } catch {
      // Not open yet, or the reader is gone: nobody left to tell.
    }
  })
  const write = (whole: string) => {
    const line = whole.length > maxValueLength ? shortLine(whole) : whole
    const text = options.format === 'json' ? line : textLine(line, options.color)
    output.write(options.isJournal ? priorityPrefix(line) + text : text)
  }
  const root = pino(
    {
      level: options.level,
      base: null,
      messageKey: 'message',
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write },
  )
  return wrap(root, undefined)
}

/** Fields may quote what users sent. A stack trace fits. */
const maxValueLength = 8192
const maxItems = 100

function shortLine(line: string): string {
  return `${JSON.stringify(shortenedJson(JSON.parse(line), maxValueLength, maxItems))}\n`
}

/** What each line has of its own. */
const ownKeys = ['level', 'time', 'component', 'message']

/** pino would write a key twice that a field shares with the line, and readers take one of them. */
function apart(fields: LogFields | undefined): LogFields | undefined {
  if (!fields || !ownKeys.some((key) => key in fields)) return fields
  return Object.fromEntries(
    Object.entries(fields).map(([key, value]) => [ownKeys.includes(key) ? `field.${key}` : key, value]),
  )
}

/** `component` is the path of names that led here (`network/dns`); pino itself would write the field twice. */
function wrap(root: pino.Logger, component: string | undefined): Logger {
  const logger = component === undefined ? root : root.child({ component })
  return {
    debug: (message: string, fields?: LogFields) => logger.debug(apart(fields), message),
    info: (message: string, fields?: LogFields) => logger.info(apart(fields), message),
    warn: (message: string, fields?: LogFields) => logger.warn(apart(fields), message),
    error: (message: string, fields?: LogFields) => logger.error(apart(fields), message),
    child: (name: string) => wrap(root, component === undefined ? name : `${component}/${name}`),
  }
}
