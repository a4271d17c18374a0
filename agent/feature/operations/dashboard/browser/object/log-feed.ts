import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { LogBuffer, type LogLine } from '../../model/log-buffer.ts'
import { withQuery } from '../cluster/request.ts'
import { follow } from '../cluster/streams.ts'
import { batched, pause } from '../state/live.ts'

export interface LogSource {
  name: string
  /** The pod's API path. */
  path: string
  container: string
  isRunning: boolean
  /** Changes when there may be more to read: at each start and end of the container. */
  run: string
}

export const tailLines = 1000
const retryMs = 3000

/** Reads the logs of containers as these come and go. */
class LogFeed {
  readonly book = new LogBuffer()
  readonly failures = new Map<string, string>()
  readonly #reading = new Map<string, AbortController>()

  constructor(
    private readonly previous: boolean,
    private readonly changed: () => void,
  ) {}

  set(sources: LogSource[]): void {
    const wanted = new Map(sources.map((source) => [`${source.name} ${source.run}`, source]))
    for (const [key, ending] of this.#reading) {
      if (wanted.has(key)) continue
      ending.abort()
      this.#reading.delete(key)
    }
    for (const [key, source] of wanted) {
      if (this.#reading.has(key)) continue
      const ending = new AbortController()
      this.#reading.set(key, ending)
      void this.#read(source, ending.signal)
    }
  }

  async #read({ name, path, container, isRunning }: LogSource, signal: AbortSignal): Promise<void> {
    const { book, failures, previous, changed } = this
    for (; !signal.aborted; await pause(retryMs)) {
      const sinceTime = book.newestOf(name)
      const query = {
        container,
        previous,
        follow: !previous,
        timestamps: true,
        ...(sinceTime ? { sinceTime } : { tailLines }),
      }
      const [take, decoder] = [book.reader(name), new TextDecoder()]
      const data = (bytes: Uint8Array) => {
        take(decoder.decode(bytes, { stream: true }))
        changed()
      }
      const opened = () => failures.delete(name) && changed()
      try {
        await follow({ kind: 'read', path: withQuery(`${path}/log`, query) }, signal, { opened, data })
        // A container's last output often lacks its newline.
        if (!signal.aborted) take('\n')
        if (previous || !isRunning) return
      } catch (error) {
        failures.set(name, (error as Error).message)
      } finally {
        changed()
      }
    }
  }
}

/** Begins anew when `previous` or `container` change. */
export function useLogFeed(sources: LogSource[], previous: boolean, container: string) {
  const [change, setChange] = useState({})
  const feed = useMemo(
    () =>
      new LogFeed(
        previous,
        batched(() => setChange({}), 150),
      ),
    [previous, container],
  )
  useLayoutEffect(() => feed.set(sources))
  useLayoutEffect(() => () => feed.set([]), [feed])
  const lines: LogLine[] = useMemo(() => feed.book.lines(), [feed, change])
  const failed = sources.find(({ name }) => feed.failures.has(name))
  return { lines, failure: failed && { message: `${failed.name}: ${feed.failures.get(failed.name)}` } }
}
