import { destination, pino } from 'pino'
import { shortenedJson } from '../../../api/object/short-text.ts'
import type { LogFields, Logger } from '../../../mesh/logger/logger.ts'
import { priorityPrefix } from './journal.ts'
import { rememberLogLine } from './recent-lines.ts'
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
  /** The file descriptor. Default 2. */
  fd?: number
  /**
   * For a short-lived process: writes synchronously, because a pending write is lost at exit. Otherwise writing never
   * blocks the event loop.
   */
  isBrief?: boolean
}

/** The buffer for a slow reader. Lines beyond it are dropped. */
const bufferBytes = 4 * 1024 * 1024

/** Opens the process's root logger, which flushes its buffer at exit. Give each component `child('its name')`. */
export function openLogger(options: LoggingOptions): Logger {
  const output = destination({ dest: options.fd ?? 2, sync: options.isBrief === true, maxLength: bufferBytes })
  // A reader that is gone (closed pipe) must not end the process.
  output.on('error', () => {})
  process.on('exit', () => {
    try {
      output.flushSync()
    } catch {
      // The output is not open yet or its reader is gone, so there is nowhere to report this.
    }
  })
  const write = (whole: string) => {
    const line = whole.length > maxValueLength ? shortLine(whole) : whole
    rememberLogLine(line)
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

/** The keys that every log line has. */
const ownKeys = ['level', 'time', 'component', 'message']

/** Renames fields that collide with the line's own keys. pino would write such a key twice. */
function apart(fields: LogFields | undefined): LogFields | undefined {
  if (!fields || !ownKeys.some((key) => key in fields)) return fields
  return Object.fromEntries(
    Object.entries(fields).map(([key, value]) => [ownKeys.includes(key) ? `field.${key}` : key, value]),
  )
}

/** `component` is the path of child names, such as `network/dns`. Nested pino children would repeat the field. */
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
