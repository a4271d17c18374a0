/** Which events are asked for. */
export interface EventQuery {
  /** ISO time: none before it. */
  since?: string
  /** Go on with what comes. */
  follow?: boolean
  user?: string
  namespace?: string
}

/** What of an event decides whether it is meant, and its place. */
export interface SeenEvent {
  stageTimestamp: string
  user?: { username?: string }
  impersonatedUser?: { username?: string }
  objectRef?: { namespace?: string; name?: string; resource?: string; apiGroup?: string; subresource?: string }
}

/** Undefined for a line that is no event. */
export function parseEvent(line: string): SeenEvent | undefined {
  try {
    const event = JSON.parse(line) as SeenEvent
    return typeof event?.stageTimestamp === 'string' ? event : undefined
  } catch {
    return undefined
  }
}

/** Also what somebody did as another user, and what was done to the namespace itself. */
export function matchesQuery(event: SeenEvent, { since = '', user, namespace }: EventQuery): boolean {
  if (event.stageTimestamp < since) return false
  if (user !== undefined && event.user?.username !== user && event.impersonatedUser?.username !== user) return false
  const { namespace: place, resource, name } = event.objectRef ?? {}
  return namespace === undefined || namespace === (resource === 'namespaces' ? name : place)
}

/** The query on its way to another node. */
export function queryText({ since, follow, user, namespace }: EventQuery): string {
  return JSON.stringify({ since, follow, user, namespace })
}

/** Throws for what no query is. */
export function parseQuery(value: unknown): EventQuery {
  const { since, follow, user, namespace } = (value ?? {}) as Record<string, unknown>
  for (const text of [since, user, namespace]) {
    if (text !== undefined && typeof text !== 'string') throw new Error('since, user and namespace are texts')
  }
  return { since, follow: follow === true, user, namespace } as EventQuery
}
