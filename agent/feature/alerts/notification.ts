import type { Alert } from './alert.ts'
import type { AlertChanges } from './debouncer.ts'

/** What goes out: as it is to a webhook, `title` and `text` by mail. Fields only get added. */
export interface Notification extends AlertChanges {
  cluster: string
  /** ISO. */
  time: string
  title: string
  text: string
}

const maxTitleLength = 150

/** Without news it is the message of `skein notify test`. Pure. */
export function notificationOf(cluster: string, { wrong, over }: AlertChanges, nowMs: number): Notification {
  const lines = [
    ...wrong.map((trouble) => `Wrong: ${lineOf(trouble)}`),
    ...over.map((trouble) => `Over: ${lineOf(trouble)}`),
  ]
  const [first = 'This is a test: what is wrong with the cluster will be told here.', ...more] = lines
  const short = first.length > maxTitleLength ? `${first.slice(0, maxTitleLength)}...` : first
  const time = new Date(nowMs).toISOString()
  return {
    cluster,
    time,
    wrong,
    over,
    title: `[${cluster}] ${short}${more.length > 0 ? ` (and ${more.length} more)` : ''}`,
    text: [`Cluster ${cluster}, ${time.slice(0, 19).replace('T', ' ')} UTC`, first, ...more].join('\n'),
  }
}

/** One line, whatever a tenant has put into the object that a remark is about. */
function lineOf({ text, nodes }: Alert): string {
  const who = nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')
  return `${who === '' ? '' : `on ${who}: `}${text.replace(/\s/g, ' ')}`
}
