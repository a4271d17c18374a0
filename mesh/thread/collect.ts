const everyMs = 60_000

/**
 * For a Worker that is given large messages: its heap is collected when it allocates, so that what the last load left there would
 * stay for as long as it waits. Takes some milliseconds of that thread, once in a minute that had a message.
 */
export function collectAfterMessages(self: Worker): void {
  let isDue = false
  self.addEventListener('message', () => {
    if (isDue) return
    isDue = true
    setTimeout(() => {
      isDue = false
      Bun.gc(true)
    }, everyMs).unref()
  })
}
