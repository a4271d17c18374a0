let last: Promise<unknown> = Promise.resolve()

/**
 * Resolves for one caller in each turn of the event loop, in the order of the calls. Hundreds of tasks that each block for a few
 * milliseconds would otherwise share every turn, and a write, which needs several turns, would time out.
 */
export function ownTurn(): Promise<unknown> {
  last = last.then(() => new Promise(setImmediate))
  return last
}
