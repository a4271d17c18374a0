/**
 * Resolves when what was enqueued is on its way. Of a body that ends in the turn of the event loop in which it began Bun
 * tells the length, with the first bytes that the front takes off.
 */
export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/**
 * The same bytes, after `first`; `over` is called once: at their end, when they break, or when nobody wants them any
 * more.
 */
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
