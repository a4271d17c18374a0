import { fstatSync } from 'node:fs'

/** Those of syslog(3). */
const priorities: Record<string, number> = { debug: 7, info: 6, warn: 4, error: 3 }

/** Children inherit JOURNAL_STREAM whatever their output is, so it is held against the descriptor: systemd.exec(5). */
export function leadsToJournal(fd: number, env: Record<string, string | undefined>): boolean {
  if (env.JOURNAL_STREAM === undefined) return false
  const { dev, ino } = fstatSync(fd, { bigint: true })
  return env.JOURNAL_STREAM === `${dev}:${ino}`
}

/** What tells the journal the level of a JSON log line, and is taken off by it: sd-daemon(3). */
export function priorityPrefix(json: string): string {
  return `<${priorities[/^\{"level":"(\w+)"/.exec(json)?.[1] ?? 'info']}>`
}
