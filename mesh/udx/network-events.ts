import { openRouteSocket } from './network-changes.ts'

/** Without netlink, listeners are called at this interval. */
const fallbackMs = 5000
/** The kernel reports an overflow as an error, on which Bun closes the socket. */
const reopenMs = 100

const listeners = new Set<() => void>()
/** One socket serves the whole thread, and stays open once it was needed. */
let isStarted = false

/**
 * Calls `listener` `settleMs` after the host's devices, addresses or routes may have changed, once for all events in that
 * time, until the returned function is called. No timer runs while nothing changes.
 */
export function onNetworkEvent(listener: () => void, settleMs: number): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined
  const schedule = () => {
    timer ??= setTimeout(() => {
      timer = undefined
      listener()
    }, settleMs).unref()
  }
  listeners.add(schedule)
  if (!isStarted) listen()
  isStarted = true
  return () => {
    listeners.delete(schedule)
    clearTimeout(timer)
  }
}

function notify(): void {
  for (const listener of listeners) listener()
}

/** Events may be missed until then, so the listeners are called as well. */
function listenAgain(delayMs: number): void {
  setTimeout(() => {
    listen()
    notify()
  }, delayMs).unref()
}

async function listen(): Promise<void> {
  const fd = openRouteSocket()
  if (fd < 0) return listenAgain(fallbackMs)
  // Bun 1.5.0 adopts any socket by its descriptor, which its types do not declare. `close` follows each error.
  const options = { fd, socket: { data: notify, close: () => listenAgain(reopenMs), error() {} } }
  try {
    const socket = await Bun.connect(options as unknown as Bun.TCPSocketConnectOptions)
    socket.unref()
  } catch {
    // The descriptor may or may not be closed, so opening another one each time could leak them.
    setInterval(notify, fallbackMs).unref()
  }
}
