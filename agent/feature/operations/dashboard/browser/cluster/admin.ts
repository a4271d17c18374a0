import { useEffect, useState } from 'preact/hooks'
import { type CallLine, type CallName, callAccess } from '../../model/admin-calls.ts'
import { Live, useLive } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { useAllowed } from './access.ts'
import { fetchNode, RequestError, readAnswer, withQuery } from './request.ts'

interface CallOptions<Item> {
  signal?: AbortSignal
  /** Gets the items of a call that streams. */
  onItem?(item: Item): void
  /** Asks only for this namespace's part of the response. */
  namespace?: string
  /** The node that serves the call, instead of the dashboard's own. */
  node?: string
}

/** Makes an admin call as the signed-in user. Rejects with RequestError. */
export async function callAdmin<Result = void, Item = never>(
  name: CallName,
  body: object = {},
  { signal, onItem, namespace, node }: CallOptions<Item> = {},
): Promise<Result> {
  const response = await fetchNode(withQuery(`/admin/${name}`, { namespace, node }), { body, signal })
  if (!response.ok) return readAnswer(response)
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  let result: unknown
  for (;;) {
    const { value } = await reader.read().catch(() => ({ value: undefined }))
    if (value === undefined) throw new RequestError(0, texts.admin.interrupted)
    const lines = (rest + value).split('\n')
    rest = lines.pop()!
    for (const line of lines.map((text): CallLine => JSON.parse(text))) {
      if (line.error) throw new RequestError(line.error.code, line.error.message)
      if (line.isDone) return result as Result
      if ('item' in line) onItem?.(line.item as Item)
      result ??= line.result
    }
  }
}

/** Counts the refreshes. Some calls query other sites, so they are repeated after an action and never by a timer. */
export const refreshes = new Live(0)
export const refresh = (): void => refreshes.set(refreshes.value + 1)

export interface AdminResponse<Result> {
  value?: Result
  error?: Error
  isLoading: boolean
}

/**
 * The response to a call that only reads. A user who may not make the call gets neither a value nor an error, or else
 * the part for `namespace`. The call is repeated when `version` changes.
 */
export function useAdmin<Result>(
  name: CallName,
  body: object = {},
  { namespace, version }: { namespace?: string; version?: unknown } = {},
): AdminResponse<Result> {
  const isAllowed = useAllowed(callAccess('get', name))
  const key = JSON.stringify([name, body, namespace, isAllowed])
  const [state, setState] = useState<{ key?: string; value?: Result; error?: Error }>({})
  useEffect(() => {
    if (isAllowed === undefined) return undefined
    if (!isAllowed && !namespace) return setState({ key })
    const ending = new AbortController()
    const { signal } = ending
    callAdmin<Result>(name, body, { signal, namespace: isAllowed ? undefined : namespace }).then(
      (value) => signal.aborted || setState({ key, value }),
      (error) => signal.aborted || setState({ key, error }),
    )
    return () => ending.abort()
  }, [key, version, useLive(refreshes)])
  return state.key === key ? { value: state.value, error: state.error, isLoading: false } : { isLoading: true }
}
