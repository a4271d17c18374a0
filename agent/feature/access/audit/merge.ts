import { caughtUp, type TimedLine } from './own-events.ts'

/** The events of one node. A read error ends them, and is reported as a problem. */
export interface Source {
  node: string
  events: AsyncIterator<TimedLine | typeof caughtUp, void>
}

/** An event, or the reason why a node's remaining events are missing. */
export type NodeEvent = { node: string; line: string } | { node: string; problem: string }

interface Head {
  source: Source
  next: Promise<{ head: Head; value: TimedLine | typeof caughtUp | { problem: string } | undefined }>
}

/** Yields the stored events in time order, then new events in the order of their arrival. */
export async function* merge(sources: readonly Source[]): AsyncGenerator<NodeEvent, void> {
  const goingOn: Head[] = []
  let known = await Promise.all(sources.map((source) => headOf(source).next))
  while (known.length > 0) {
    const waiting: typeof known = []
    for (const one of known) {
      const { head, value } = one
      if (value === caughtUp) goingOn.push(headOf(head.source))
      else if (value && 'problem' in value) yield { node: head.source.node, ...value }
      else if (value) waiting.push(one)
    }
    const times = waiting.map(({ value }) => (value as TimedLine).time)
    const first = waiting[times.indexOf(times.toSorted()[0] ?? '')]
    if (first) {
      const { source } = first.head
      yield { node: source.node, line: (first.value as TimedLine).line }
      waiting[waiting.indexOf(first)] = await headOf(source).next
    }
    known = waiting
  }
  yield* asTheyCome(new Set(goingOn))
}

async function* asTheyCome(heads: Set<Head>): AsyncGenerator<NodeEvent, void> {
  while (heads.size > 0) {
    const { head, value } = await Promise.race(Array.from(heads, ({ next }) => next))
    heads.delete(head)
    if (!value) continue
    const { node } = head.source
    if (value !== caughtUp) yield 'problem' in value ? { node, ...value } : { node, line: value.line }
    if (value === caughtUp || !('problem' in value)) heads.add(headOf(head.source))
  }
}

/** Starts reading the source's next item. */
function headOf(source: Source): Head {
  const head = { source } as Head
  head.next = source.events.next().then(
    ({ value }) => ({ head, value: value ?? undefined }),
    (error: Error) => ({ head, value: { problem: error.message } }),
  )
  return head
}
