/** Request bodies for services that track each alert on its own: PagerDuty, and the user's templates. Pure. */
import type { Alert } from './alert.ts'
import type { AlertChanges } from './debouncer.ts'

const variables = ['cluster', 'time', 'status', 'id', 'text', 'severity', 'code', 'subject', 'nodes', 'remedy'] as const
const placeholder = /\$\((\w{1,40})\)/g
const maxTemplateBytes = 16_384
/** PagerDuty limits the events of a minute. The other alerts follow in the next rounds. */
const maxEventsPerRound = 20

/** A notification with one alert, or with none for `skein notify test`. */
type Message = AlertChanges & { cluster: string; time: string }

const testAlert: Alert = { id: 'test', text: 'This is a test. Alerts for this cluster will be sent here.', nodes: [] }

/** One change for each request, critical alerts first. */
export function singleChanges({ wrong, over }: AlertChanges): AlertChanges[] {
  const opened = wrong.toSorted((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
  return [
    ...opened.map((alert) => ({ wrong: [alert], over: [] })),
    ...over.map((alert) => ({ wrong: [], over: [alert] })),
  ].slice(0, maxEventsPerRound)
}

function valuesOf({ cluster, time, wrong, over }: Message): Record<(typeof variables)[number], string> {
  const {
    id,
    text,
    nodes,
    severity = 'warning',
    code = '',
    subject = '',
    remedy = '',
  } = wrong[0] ?? over[0] ?? testAlert
  const status = over.length > 0 ? 'resolved' : 'firing'
  return { cluster, time, status, id, text, severity, code, subject, nodes: nodes.join(', '), remedy }
}

/** An event of PagerDuty's Events API v2. */
export function pagerDutyEvent(routingKey: string, message: Message): object {
  const { cluster, status, id, text, severity, code, subject, nodes } = valuesOf(message)
  const keys = { routing_key: routingKey, dedup_key: `${cluster}/${id}` }
  if (status === 'resolved') return { ...keys, event_action: 'resolve' }
  // A summary may have 1,024 characters.
  const head = (value: string, maxBytes: number): string => Buffer.from(value).toString('utf8', 0, maxBytes)
  const payload = {
    summary: head(`[${cluster}] ${text}`, 1000),
    source: head(nodes || subject || cluster, 250),
    severity,
    group: cluster,
    class: code || undefined,
    custom_details: message.wrong[0],
  }
  return { ...keys, event_action: 'trigger', client: 'Skein', payload }
}

/** What is wrong with a template. It never quotes the template, which may contain a key. */
export function templateProblem(template: string): string | undefined {
  if (Buffer.byteLength(template) > maxTemplateBytes) return `expected a template of at most ${maxTemplateBytes} bytes`
  if (template.matchAll(placeholder).some(([, name]) => !variables.some((known) => known === name)))
    return `expected only these variables in the template: ${variables.join(', ')}`
  try {
    if (JSON.parse(template) instanceof Object) return undefined
  } catch {
    // The parser's message would quote the template.
  }
  return 'expected a JSON object or array as the template, with variables only inside strings'
}

/** Breaks up mentions and Markdown links with a zero-width space. An address such as `user@host` stays as it is. */
export const withoutMarkup = (text: string): string => text.replace(/(?<![a-z\d])@|\](?=\()/gi, '$&\u200b')

/** Values are escaped, so an alert's text cannot change the structure. A template may be for a chat service. */
export function filledTemplate(template: string, message: Message): string {
  const values: Record<string, string> = valuesOf(message)
  values.text = withoutMarkup(values.text!).replace(/<([!@#]|http)/g, '<\u200b$1')
  return template.replace(placeholder, (_, name: string) => JSON.stringify(values[name]).slice(1, -1))
}
