/**
 * Resolves once enqueued data is being sent. If a body ends in the event loop turn in which it began, Bun sends a
 * Content-Length that includes the extra first byte, which the TLS terminator removes.
 */
export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Streams `first` and then the source. Calls `over` once, when the stream ends, fails or is cancelled. */
export function onStreamEnd(
  source: ReadableStream<Uint8Array>,
  over: () => void,
  signal?: AbortSignal,
  first?: Uint8Array,
): ReadableStream<Uint8Array> {
  const reader = source.getReader()
  let isOver = false
  let isFirst = first !== undefined
  const end = () => {
    if (isOver) return
    isOver = true
    signal?.removeEventListener('abort', abort)
    over()
  }
  const cancel = async () => {
    end()
    await reader.cancel()
  }
  const abort = () => void cancel().catch(() => {})
  signal?.addEventListener('abort', abort)
  return new ReadableStream<Uint8Array>(
    {
      start(controller) {
        if (first) controller.enqueue(first)
      },
      async pull(controller) {
        if (isFirst) await nextTurn()
        isFirst = false
        try {
          const { done, value } = await reader.read()
          if (!done) {
            controller.enqueue(value)
            return
          }
          end()
          controller.close()
        } catch (error) {
          end()
          controller.error(error)
        }
      },
      cancel,
    },
    { highWaterMark: 0 },
  )
}
