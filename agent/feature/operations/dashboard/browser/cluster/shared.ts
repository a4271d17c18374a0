import { useLayoutEffect, useMemo } from 'preact/hooks'
import { Live, useLive } from '../state/live.ts'

interface Feed {
  live: Live<unknown>
  users: number
  ending: AbortController
  timer?: number
}

/** A feed stays open for this long after its last use, because the next view often needs it too. */
const lingerMs = 5000
const feeds = new Map<string, Feed>()

/** The value that `run` keeps current, shared by all views that use this key. Without a key nothing runs. */
export function useShared<Value>(
  key: string | undefined,
  first: Value,
  run: (live: Live<Value>, signal: AbortSignal) => Promise<void>,
): Value {
  const feed = useMemo(() => {
    const made = { live: new Live(first), users: 0, ending: new AbortController() }
    if (key !== undefined && !feeds.has(key)) {
      feeds.set(key, made)
      void run(made.live, made.ending.signal)
    }
    return (key === undefined ? made : feeds.get(key)) as Feed
  }, [key])
  useLayoutEffect(() => {
    feed.users++
    clearTimeout(feed.timer)
    return () => {
      if (--feed.users > 0 || key === undefined) return
      feed.timer = setTimeout(() => {
        feeds.delete(key)
        feed.ending.abort()
      }, lingerMs)
    }
  }, [feed])
  return useLive(feed.live) as Value
}
