import { withNeeds } from '../cluster-health/index.ts'
import { type Alert, publicFields } from './model/alert.ts'
import type { AlertChanges } from './model/debouncer.ts'

/** The JSON that a webhook gets. Fields are only added. */
export interface Notification {
  cluster: string
  /** ISO. */
  time: string
  /** Alerts that open. */
  wrong: Alert[]
  /** Alerts that are resolved. */
  over: Alert[]
  title: string
  text: string
}

const maxTitleLength = 150

/** Without changes it is the notification of `skein notify test`. Pure. */
export function notificationOf(cluster: string, changes: AlertChanges, nowMs: number): Notification {
  const { over } = changes
  // The first alert becomes the title.
  const wrong = changes.wrong.toSorted((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
  const blocks = [
    ...wrong.map((alert) => [
      `Problem: ${lineOf(alert)}`,
      ...(alert.consequences ?? []).map((one) => `- ${oneLine(one)}`),
    ]),
    ...over.map((alert) => [`Resolved: ${alert.title ? oneLine(alert.title) : lineOf(alert)}`]),
  ]
  const [first = 'This is a test. Alerts for this cluster will be sent here.', ...more] = blocks.flat()
  const short = first.length > maxTitleLength ? `${first.slice(0, maxTitleLength)}...` : first
  const time = new Date(nowMs).toISOString()
  return {
    cluster,
    time,
    wrong: wrong.map(publicFields),
    over: over.map(publicFields),
    title: `[${cluster}] ${short}${blocks.length > 1 ? ` (and ${blocks.length - 1} more)` : ''}`,
    text: [`Cluster ${cluster}, ${time.slice(0, 19).replace('T', ' ')} UTC`, first, ...more].join('\n'),
  }
}

/** The body of an email: the text, then the code, severity and remedy of each alert that opens. Pure. */
export function mailText({ text, wrong }: Notification): string {
  const details = wrong.flatMap(({ code, subject, severity, remedy = '' }) =>
    code === undefined ? [] : oneLine(`${code}${subject ? ` ${subject}` : ''} (${severity}): ${withNeeds(remedy)}`),
  )
  if (details.length === 0) return `${text}\n`
  const hint = 'To silence a warning that you know of, run skein status --acknowledge CODE on any node.'
  return `${text}\n\n${[...new Set(details)].join('\n')}\n\n${hint}\n`
}

function lineOf({ text, nodes, title }: Alert): string {
  const who = nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')
  return `${who === '' || title ? '' : `on ${who}: `}${oneLine(text)}`
}

/** A warning can quote what a tenant has written into an object. */
const oneLine = (text: string): string => text.replace(/\s/g, ' ')
