import { badRequest } from '../../../../../api/object/status.ts'
import { parseLabelSelector } from '../../../../../api/resource/selection/label-selector.ts'
import { matchesLabels, parseFieldSelector } from '../../../../../api/resource/selection/selector.ts'
import { momentOf } from '../model/moment.ts'
import type { LogRequest } from '../query/queries.ts'

/** Which operations a list or a watch is for. */
export interface Selection {
  request: LogRequest
  /** Selects only the operation with this name. */
  name?: string
  /** Nothing can match. Operations have no labels, so tools that search all kinds by label must not find them. */
  isNone: boolean
  /**
   * Only clients that select by `spec` get further pages. Others list every kind, and must not get millions of items.
   */
  isPaged: boolean
}

export const maxPage = 500

function revisionIn(what: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw badRequest(`${what}: expected a number, not "${text}"`)
}

const fields: Record<string, (value: string, request: LogRequest) => Partial<LogRequest>> = {
  'spec.namespace': (namespace) => ({ namespace }),
  'spec.object': (object, { objects = [] }) => ({ objects: [...objects, object] }),
  'spec.selector': (selector) => ({ selector }),
  'spec.user': (author) => ({ author }),
  'spec.before': (value) => ({ before: revisionIn('spec.before', value) }),
  'spec.since'(value) {
    const moment = momentOf(value, new Date())
    if (moment && 'timeMs' in moment) return { sinceMs: moment.timeMs }
    throw badRequest(
      `spec.since: expected a duration such as 2h or a time such as 2026-01-31T08:00:00Z, not "${value}"`,
    )
  },
  'spec.authors'(value) {
    if (value === 'users' || value === 'all') return { isByUsers: value === 'users' }
    throw badRequest(`spec.authors: expected users or all, not "${value}"`)
  },
  'spec.loops'(value) {
    if (value === 'folded' || value === 'each') return { isAll: value === 'each' }
    throw badRequest(`spec.loops: expected folded or each, not "${value}"`)
  },
}

/** Throws ApiError 400. */
export function selectionOf(query: URLSearchParams): Selection {
  const request: LogRequest = { limit: Math.min(numberIn(query, 'limit') || maxPage, maxPage) }
  const isNone = !matchesLabels(parseLabelSelector(query.get('labelSelector') ?? ''))
  const selection: Selection = { request, isNone, isPaged: false }
  for (const { field, equal, value } of parseFieldSelector(query.get('fieldSelector') ?? '')) {
    if (field === 'metadata.namespace') selection.isNone ||= equal !== (value === '')
    else if (field === 'metadata.name' && equal) selection.name = value
    else if (Object.hasOwn(fields, field) && equal) {
      Object.assign(request, fields[field]!(value, request))
      selection.isPaged = true
    } else
      throw badRequest(
        `field label not supported: ${field}${equal ? '' : '!='}; operations have ${Object.keys(fields).join('=, ')}=`,
      )
  }
  if (selection.name !== undefined && selection.isPaged)
    throw badRequest('metadata.name names one operation: leave the other fields out')
  request.before = numberIn(query, 'continue') || request.before
  return selection
}

/** 0 when it is absent. Throws ApiError 400. */
export const numberIn = (query: URLSearchParams, name: string) => revisionIn(name, query.get(name) || '0')
