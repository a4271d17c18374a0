/** A filter for audit events. */
export interface EventQuery {
  /** The earliest time, in ISO 8601. */
  since?: string
  /** Keep streaming new events. */
  follow?: boolean
  user?: string
  namespace?: string
}

/** The fields of an audit event that are used for filtering and sorting. */
export interface SeenEvent {
  stageTimestamp: string
  user?: { username?: string }
  impersonatedUser?: { username?: string }
  objectRef?: { namespace?: string; name?: string; resource?: string; apiGroup?: string; subresource?: string }
}

/** Returns undefined if the line is not an event. */
export function parseEvent(line: string): SeenEvent | undefined {
  try {
    const event = JSON.parse(line) as SeenEvent
    return typeof event?.stageTimestamp === 'string' ? event : undefined
  } catch {
    return undefined
  }
}

/** `user` also matches impersonated users, and `namespace` also matches requests for the Namespace object. */
export function matchesQuery(event: SeenEvent, { since = '', user, namespace }: EventQuery): boolean {
  if (event.stageTimestamp < since) return false
  if (user !== undefined && event.user?.username !== user && event.impersonatedUser?.username !== user) return false
  const { namespace: place, resource, name } = event.objectRef ?? {}
  return namespace === undefined || namespace === (resource === 'namespaces' ? name : place)
}

/** Serializes the query for another node. */
export function queryText({ since, follow, user, namespace }: EventQuery): string {
  return JSON.stringify({ since, follow, user, namespace })
}

/** Throws if the query is invalid. */
export function parseQuery(value: unknown): EventQuery {
  const { since, follow, user, namespace } = (value ?? {}) as Record<string, unknown>
  for (const text of [since, user, namespace]) {
    if (text !== undefined && typeof text !== 'string') throw new Error('since, user and namespace must be strings')
  }
  return { since, follow: follow === true, user, namespace } as EventQuery
}
